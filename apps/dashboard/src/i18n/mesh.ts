import english from './en/mesh.json' with { type: 'json' }
import { defineMessages } from './index.ts'
import type { MeshMessages } from './types/mesh.ts'

/** The messages of the mesh's picture and of the simulation's story. */
export const meshMessages = defineMessages<MeshMessages>(english).mesh
