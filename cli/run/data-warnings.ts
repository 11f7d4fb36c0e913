// The warnings that training pods have logged about their data. On a cluster `kubectl logs` shows them; here the logs are
// deleted with the run.
import { createReadStream } from 'node:fs'
import { glob } from 'node:fs/promises'
import { join, sep } from 'node:path'
import { createInterface } from 'node:readline'
import { DATA_WARNING } from '#edge-agent/train/data-log.ts'

/** One line for each device and warning. @param devices holds a folder for each device */
export async function readDataWarnings(devices: string): Promise<string[]> {
  const warnings = new Set<string>()
  for await (const log of glob('*/pods/*/log', { cwd: devices })) {
    for await (const line of createInterface({ input: createReadStream(join(devices, log)) })) {
      if (!line.endsWith(`"msg":"${DATA_WARNING}"}`)) continue
      const { warning } = JSON.parse(line) as { warning: string }
      warnings.add(`warning: ${log.split(sep)[0] ?? ''}: ${warning}`)
    }
  }
  return [...warnings].sort()
}
