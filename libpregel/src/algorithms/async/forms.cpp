// The table of forms: the program's help and refusals, the tests and the benchmarks walk it.
#include "pregel/async/forms.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "core/error.hpp"

namespace pregel {

// clang-format off
/// The entry that NAME_form() returns, in the file of the form.
#define FORM(name) [] { extern AsyncForm name##_form(); return name##_form(); }()

static std::vector<AsyncForm>& form_table() {
  static std::vector<AsyncForm> all{
      FORM(pagerank),
      FORM(ppr),
      FORM(sssp),
      FORM(bfs),
      FORM(wcc),
      FORM(coloring),
      FORM(ising),
  };
  return all;
}
// clang-format on

const std::vector<AsyncForm>& async_forms() {
  return form_table();
}

const AsyncForm* find_async_form(std::string_view name) {
  const auto found = std::ranges::find(form_table(), name, &AsyncForm::name);
  return found == form_table().end() ? nullptr : &*found;
}

void add_async_form(AsyncForm form) {
  if (find_async_form(form.name) != nullptr)
    throw core::InputError("there is a form of '" + std::string(form.name) + "' already");
  form_table().push_back(std::move(form));
}

} // namespace pregel
