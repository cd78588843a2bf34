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
if(NOT COMMAND _find_library)
  foreach(_askee_command find_library find_path)
    string(CONFIGURE [[
      function(@_askee_command@ _askee_result)
        execute_process(COMMAND askee-provide ${ARGN})
        set(_askee_before "${${_askee_result}}")
        set(_askee_cached "$CACHE{${_askee_result}}")
        _@_askee_command@(${ARGV})
        # The result is in the cache, unless the caller has or wants a normal variable.
        if(NOT "${_askee_before}|${${_askee_result}}" STREQUAL "${_askee_cached}|$CACHE{${_askee_result}}")
          set(${_askee_result} "${${_askee_result}}" PARENT_SCOPE)
        endif()
      endfunction()
    ]] _askee_code @ONLY)
    cmake_language(EVAL CODE "${_askee_code}")
  endforeach()
endif()
