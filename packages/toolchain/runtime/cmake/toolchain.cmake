# The toolchain file of `askee build`. The compilers come from the environment.
set(CMAKE_SYSTEM_NAME Askee)
set(CMAKE_SYSTEM_PROCESSOR wasm32)
list(APPEND CMAKE_MODULE_PATH "${CMAKE_CURRENT_LIST_DIR}")
# A program starts its own sandbox, so try_run and tests need no real emulator.
set(CMAKE_CROSSCOMPILING_EMULATOR env)

# This machine's headers and libraries cannot be used.
set(CMAKE_SYSTEM_IGNORE_PREFIX_PATH / /usr /usr/local /opt/homebrew /opt/local)
foreach(_askee_prefix "" /usr /usr/local /opt/homebrew /opt/local)
  foreach(_askee_folder include lib lib64)
    list(APPEND CMAKE_SYSTEM_IGNORE_PATH "${_askee_prefix}/${_askee_folder}")
  endforeach()
endforeach()

# A search for one of Askee's libraries builds it first. CMake reads this file several times, but a command can be replaced only once.
function(askee_provide)
  execute_process(COMMAND askee-provide ${ARGV})
endfunction()
if(NOT COMMAND _find_library)
  macro(find_library)
    askee_provide(${ARGV})
    _find_library(${ARGV})
  endmacro()
  macro(find_path)
    askee_provide(${ARGV})
    _find_path(${ARGV})
  endmacro()
  macro(find_package)
    askee_provide(${ARGV0})
    _find_package(${ARGV})
  endmacro()
endif()
