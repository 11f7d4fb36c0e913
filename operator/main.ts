// Entry point of the cloud image (`operator` and `hub`). Injects the environment, clock and randomness.
// It imports only loaders, because every compiler job of the hub also starts from this file.
import { HUB_ROLES } from '#hub/roles.ts'
import { runOwnRole } from '#util/process/role.ts'

await runOwnRole(HUB_ROLES, async () => {
  const { createClock } = await import('#util/clock.ts')
  const { createProgram } = await import('./program.ts')
  const clock = createClock({ now: () => Date.now(), monotonic: () => performance.now() })
  const entry = new URL(import.meta.url)
  await createProgram({ entry, environment: process.env, clock, random: Math.random }).parseAsync()
})
