// Preload with --import. SIGUSR2 toggles CPU profiling; on stop, the profile is written to $FLEET_PROFILE.
import { writeFileSync } from 'node:fs'
import { Session } from 'node:inspector/promises'

const file = process.env['FLEET_PROFILE'] ?? ''
let running: Session | undefined

process.on('SIGUSR2', () => {
  toggle().catch((error: unknown) => process.stderr.write(`profiler: ${String(error)}\n`))
})

async function toggle(): Promise<void> {
  if (!running) {
    running = new Session()
    running.connect()
    await running.post('Profiler.enable')
    await running.post('Profiler.start')
    return
  }
  const session = running
  running = undefined
  const { profile } = await session.post('Profiler.stop')
  session.disconnect()
  writeFileSync(file, JSON.stringify(profile))
}
