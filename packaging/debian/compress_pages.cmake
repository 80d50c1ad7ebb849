# Run by cpack before it packs: Debian's manual pages are compressed, without a date.
file(GLOB pages ${CPACK_TEMPORARY_DIRECTORY}${CPACK_PACKAGING_INSTALL_PREFIX}/share/man/man1/*.1)
if(NOT pages)
  message(FATAL_ERROR "There are no manual pages to pack: build the target manual_pages, which needs python3")
endif()
execute_process(COMMAND gzip -9 -n ${pages} COMMAND_ERROR_IS_FATAL ANY)
