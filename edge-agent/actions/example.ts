// The commands that the chart runs for the quick start and for `helm test`.
import { writeFile } from 'node:fs/promises'
import { formatHubAddress } from '#federation/wire/endpoint.ts'
import { AgentClient } from '../collector/predictions/agent-client.ts'
import type { CheckExampleFlags, WriteExampleFlags } from '../commands.ts'
import { checkPredictions } from '../example/check-predictions.ts'
import { keepFile } from '../example/keep-file.ts'
import { generatePumps } from '../example/pumps.ts'
import type { Context } from './context.ts'
import { readHost, readNumber } from './flags.ts'

export async function writeExample({ file, node }: WriteExampleFlags, { shutdown }: Context): Promise<void> {
  await keepFile(file, generatePumps(node), shutdown.signal)
}

export async function checkExample(flags: CheckExampleFlags, { shutdown }: Context): Promise<object> {
  const host = readHost(flags.host) ?? ''
  const address = `http://${formatHubAddress({ host, port: readNumber('--port', flags.port, 65_535) })}`
  const protection = { folder: flags.accessFolder, tls: flags.tls === 'true', caller: 'the test' }
  const agent = new AgentClient(address, shutdown.signal, protection)
  const result = await checkPredictions(agent, flags.model, shutdown.signal)
  await writeFile(flags.terminationLog, JSON.stringify(result))
  return result
}
