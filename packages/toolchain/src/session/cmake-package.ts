import { type LibraryRecipe, libraryPrefix } from '../recipe.ts'

/** Returns the files for `find_package`, by name. CMake reads them if it has no module of its own, and they build the library. */
export function describeCmakePackage(recipe: LibraryRecipe): Record<string, string> {
  const { name, version, libraries } = recipe
  // The compiler finds the headers and libraries by itself.
  const targets = new Map([
    ...['headers', name.toLowerCase()].map((target) => [target, ''] as const),
    ...Object.keys(libraries).map((library) => [library, library] as const),
  ])
  const definitions = Array.from(
    targets,
    ([target, library]) => `if(NOT TARGET ${name}::${target})
  add_library(${name}::${target} INTERFACE IMPORTED)
  set_target_properties(${name}::${target} PROPERTIES INTERFACE_LINK_LIBRARIES "${library}")
endif()`,
  )
  const config = `execute_process(COMMAND askee-provide ${name} COMMAND_ERROR_IS_FATAL ANY)
set(${name}_INCLUDE_DIRS [[${libraryPrefix(recipe)}/include]])
set(${name}_INCLUDE_DIR "\${${name}_INCLUDE_DIRS}")
set(${name}_LIBRARIES "${Object.keys(libraries)[0] ?? ''}")
${definitions.join('\n')}
foreach(component \${${name}_FIND_COMPONENTS})
  if(${name}_FIND_REQUIRED_\${component} AND NOT TARGET ${name}::\${component})
    set(${name}_FOUND FALSE)
    set(${name}_NOT_FOUND_MESSAGE "Askee's ${name} does not have the library \${component}")
  endif()
endforeach()
`
  const versionCheck = `set(PACKAGE_VERSION ${version})
if(NOT PACKAGE_FIND_VERSION VERSION_GREATER PACKAGE_VERSION)
  set(PACKAGE_VERSION_COMPATIBLE TRUE)
endif()
`
  return { [`${name}Config.cmake`]: config, [`${name}ConfigVersion.cmake`]: versionCheck }
}
