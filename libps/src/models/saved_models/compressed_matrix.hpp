// A two-dimensional HDF5 dataset in deflated chunks of whole rows. Rows that are never written read as zeros.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "core/files/hdf5.hpp"

namespace ps {

/// Functions are local, and throw core::hdf5::Hdf5Error.
class CompressedMatrix {
 public:
  CompressedMatrix(const core::hdf5::File& file, const std::string& name, hid_t type, std::uint64_t rows,
                   std::uint64_t width, std::uint64_t chunk_rows)
      : action_("write " + name), type_(type), width_(width) {
    using core::hdf5::check, core::hdf5::own;
    const std::array<hsize_t, 2> chunk{chunk_rows, width};
    const auto properties = own<core::hdf5::PropertyList>(H5Pcreate(H5P_DATASET_CREATE), action_);
    check(H5Pset_obj_track_times(properties.id(), false), action_);
    check(H5Pset_chunk(properties.id(), 2, chunk.data()), action_);
    check(H5Pset_deflate(properties.id(), 4), action_);
    space_ = space_of(rows);
    dataset_ = own<core::hdf5::Dataset>(
        H5Dcreate2(file.id(), name.c_str(), type, space_.id(), H5P_DEFAULT, properties.id(), H5P_DEFAULT), action_);
  }

  void write(std::uint64_t first_row, std::uint64_t rows, const void* numbers) {
    const std::array<hsize_t, 2> start{first_row, 0}, count{rows, width_};
    core::hdf5::check(H5Sselect_hyperslab(space_.id(), H5S_SELECT_SET, start.data(), nullptr, count.data(), nullptr),
                      action_);
    core::hdf5::check(H5Dwrite(dataset_.id(), type_, space_of(rows).id(), space_.id(), H5P_DEFAULT, numbers), action_);
  }

 private:
  [[nodiscard]] core::hdf5::Dataspace space_of(std::uint64_t rows) const {
    const std::array<hsize_t, 2> shape{rows, width_};
    return core::hdf5::own<core::hdf5::Dataspace>(H5Screate_simple(2, shape.data(), nullptr), action_);
  }

  std::string action_;
  hid_t type_;
  std::uint64_t width_;
  core::hdf5::Dataspace space_;
  core::hdf5::Dataset dataset_;
};

} // namespace ps
