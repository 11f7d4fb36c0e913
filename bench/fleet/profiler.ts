// Preload with --import to profile a program. SIGUSR2 starts profiling; the next SIGUSR2 stops it and writes the
// profile to the path in FLEET_PROFILE.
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
