// The flags with which a run collects readings and starts the folder's programs.
import { type Command, InvalidArgumentError, Option } from 'commander'
import { parsePort } from '../../dashboard/options.ts'

export interface LiveFlags {
  readonly collect?: boolean
  readonly connect?: 'sensors' | 'all'
  readonly rebirth?: boolean
  readonly brokerPort?: number
  readonly minSamples?: number
  readonly keepReadings?: boolean
  readonly allowPrograms?: boolean
}

export const DEFAULT_MIN_SAMPLES = 100

export function addLiveOptions(command: Command): Command {
  const collecting = (flags: string, description: string): Option =>
    new Option(flags, `${description}; implies --collect`).implies({ collect: true })
  return command
    .option(
      '--collect',
      'run collectors with an embedded MQTT broker in place of the real ones, and serve twins',
    )
    .addOption(
      collecting(
        '--connect <what>',
        "connect to the real addresses in the manifests: only the sensors', or all, which drives real actuators",
      ).choices(['sensors', 'all']),
    )
    .option(
      '--rebirth',
      'with --connect sensors: publish a rebirth request to each Sparkplug edge node whose birth is missing',
    )
    .addOption(
      collecting(
        '--broker-port <port>',
        'port of the embedded broker on 127.0.0.1 (default: a free one)',
      ).argParser(parsePort),
    )
    .addOption(
      collecting(
        '--min-samples <count>',
        `samples that each node collects before a campaign starts (default: ${DEFAULT_MIN_SAMPLES})`,
      ).argParser(parseCount),
    )
    .addOption(
      collecting(
        '--keep-readings',
        "save the readings to the folder's data/ every ten minutes and at the end, from where the next run continues",
      ),
    )
    .addOption(
      collecting(
        '--allow-programs',
        "run the commands in the folder's tributary-run.yaml, with your permissions and environment, until Ctrl-C",
      ).implies({ serve: true }),
    )
}

function parseCount(text: string): number {
  if (!/^[1-9]\d{0,6}$/.test(text)) throw new InvalidArgumentError('Expected a number from 1 to 9999999.')
  return Number(text)
}
