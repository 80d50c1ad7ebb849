# What CMake adds to the wheel (pyproject.toml): the target wheel_contents builds it, and the component wheel installs it. An
# ordinary installation leaves this component out.
add_custom_target(wheel_contents)
add_dependencies(wheel_contents superstep_python ${SUPERSTEP_PROGRAMS})
set(superstep_wheel_only COMPONENT wheel EXCLUDE_FROM_ALL)
install(TARGETS superstep_python LIBRARY DESTINATION superstep ${superstep_wheel_only})
install(FILES $<TARGET_FILE_DIR:superstep_python>/_algorithms.pyi DESTINATION superstep ${superstep_wheel_only})
install(TARGETS ${SUPERSTEP_PROGRAMS} RUNTIME DESTINATION _superstep_programs/bin ${superstep_wheel_only})
install(FILES ${CMAKE_CURRENT_LIST_DIR}/launchers.py DESTINATION _superstep_programs RENAME __init__.py ${superstep_wheel_only})
# This is SKBUILD_DATA_DIR, which an existing build does not know. pip puts it into the prefix.
superstep_install_batch_scripts(../data/share/superstep ${superstep_wheel_only})

# prebuilt/CMakeLists.txt reads from it which Python this build is for.
file(GENERATE OUTPUT ${CMAKE_BINARY_DIR}/python/module_name.txt CONTENT $<TARGET_FILE_NAME:superstep_python>)
