// The keys of an IdCollector that memory had no room for.
//
// Each time its tables are full, the collector writes them out as a run, and begins anew with further numbers. So a name
// has a number in each run that has met it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "graph/keys/extent_file.hpp"
#include "name_list.hpp"

namespace pregel {

/// A NameList on disk. Members are local.
class StoredNames {
 public:
  StoredNames() = default;
  StoredNames(const detail::NameList& names, ExtentFile& file);

  [[nodiscard]] NameForm form() const noexcept { return form_; }
  [[nodiscard]] std::size_t size() const noexcept { return ends_.size() + words_.size() + wide_words_.size(); }
  /// Of all texts together.
  [[nodiscard]] std::size_t letters() const noexcept { return letters_.size(); }
  /// `names` have the same form.
  void append_to(detail::NameList& names) const;

 private:
  NameForm form_ = NameForm::text;
  Extent<char> letters_;
  Extent<std::uint64_t> ends_; // of the texts
  Extent<WordKey> words_;
  Extent<WideKey> wide_words_;
};

/// An empty list with room for so many names, and for so many letters of texts. Local.
[[nodiscard]] detail::NameList list_with_room(NameForm form, std::size_t names, std::size_t letters);

/// Members are local.
struct SpilledKeys {
  /// The numbers of a run.
  struct Run {
    std::size_t begin, end;
  };
  /// Some thousand keys of a run.
  struct Piece {
    StoredNames names;
    Extent<std::uint32_t> numbers;
    Run run;
  };

  std::deque<Piece> pieces;        ///< in the order of their runs
  detail::StringPack sample;       ///< some names of each piece
  std::optional<std::string> text; ///< one of the names that have no fixed form
  bool has_wide_words = false;

  /// The keys have that `form`.
  template <class Key>
  void add(const KeySet<Key>& keys, NameForm form, Run run);

 private:
  ExtentFile file_;
};

} // namespace pregel
