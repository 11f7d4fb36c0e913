// Entry point of the edge program, its worker threads and its child processes. Modules load lazily, so a pod that is
// waiting for its round keeps neither ONNX Runtime nor the model server in memory.
import { runOwnRole } from '#lib/process/role.ts'

import { EDGE_ROLES } from './roles.ts'

await runOwnRole(EDGE_ROLES, async () => {
  const { runEdgeProgram } = await import('./program.ts')
  const entry = new URL(import.meta.url)
  const dependencies = { entry, environment: process.env, now: () => Date.now(), random: Math.random }
  await runEdgeProgram(process.argv.slice(2), dependencies)
})
