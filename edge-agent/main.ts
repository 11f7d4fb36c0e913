// Entry point of the edge program, its worker threads and its child processes. Modules load lazily, so a pod that is
// waiting for its round keeps neither ONNX Runtime nor the model server in memory.
import { runOwnRole } from '#util/process/role.ts'
import { getSiteRoles } from '#site-agent/roles.ts'

import { EDGE_ROLES } from './roles.ts'

const dependencies = {
  entry: new URL(import.meta.url),
  environment: process.env,
  now: () => Date.now(),
  random: Math.random,
}

await runOwnRole({ ...EDGE_ROLES, ...getSiteRoles(dependencies) }, async () => {
  const args = process.argv.slice(2)
  if (args[0] === 'join' || args[0] === 'site') {
    await (await import('#site-agent/commands/commands.ts')).runSiteProgram(dependencies)
    return
  }
  const { runEdgeProgram } = await import('./program.ts')
  await runEdgeProgram(args, dependencies)
})
