// The replay of an example is a command, because a copy in the user's folder would need `npm install` for MQTT.
import { Argument, Command } from 'commander'
import type { Dependencies } from '../dependencies.ts'
import { runAndReportErrors } from '../errors.ts'

export function createReplayCommand({ environment }: Dependencies): Command {
  return new Command('replay')
    .description("publish an example's readings to the broker at $MQTT_URL, for the comma-separated $NODES")
    .addArgument(new Argument('<example>', 'example to replay').choices(['city']))
    .action(() => runAndReportErrors(() => replayCity(environment)))
}

async function replayCity({
  MQTT_URL: broker = '',
  NODES: names,
}: Dependencies['environment']): Promise<void> {
  // The URL may contain a password, so the error omits it.
  if (!/^(mqtt|ws)s?:\/\//.test(broker) || !URL.canParse(broker))
    throw new Error('MQTT_URL is missing or invalid; set it to the broker, such as mqtt://127.0.0.1:1883')
  const { NODES } = await import('../../examples/city/nodes.ts')
  const { replay } = await import('../../examples/city/replay/replay.ts')
  const stopping = new AbortController()
  for (const name of ['SIGINT', 'SIGTERM'] as const) process.once(name, () => stopping.abort())
  const log = (line: string): void => void process.stdout.write(`${line}\n`)
  await replay({ broker, nodes: names?.split(',') ?? NODES, signal: stopping.signal, log })
}
