// The asynchronous forms by name: those that the rows of algorithms have, and those of add_async_form().
#include "pregel/async/forms.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "core/error.hpp"

namespace pregel {

static std::vector<AsyncForm>& form_table() {
  static std::vector<AsyncForm> all{ising_algorithm().async_form()};
  for (const Algorithm& row : algorithms()) // which may have grown
    if (row.async_form != nullptr && std::ranges::count(all, row.name, &AsyncForm::name) == 0)
      all.emplace_back(row.async_form()).name = row.name;
  return all;
}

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
