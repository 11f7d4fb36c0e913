// Defines the arguments of `tributary keys`.
import { Argument, Command, Option } from 'commander'
import type { KeyName } from '#operator/bootstrap/keyring.ts'
import { addConnectionOptions, addTimeoutOption } from '../cluster/options.ts'
import type { Dependencies } from '../dependencies.ts'
import { runAndReportErrors } from '../errors.ts'
import type { RotateFlags } from './rotate.ts'

export function createKeysCommand({ now }: Dependencies): Command {
  const run = (names: KeyName[], flags: RotateFlags): Promise<void> =>
    runAndReportErrors(async () => (await import('./rotate.ts')).runKeys(names, flags, now))
  const status = new Command('status')
    .description('show the keys, the step of a rotation, and the nodes that lack a key')
    .action((flags: RotateFlags) => run([], flags))
  const rotate = addTimeoutOption(new Command('rotate'))
    .description('add a new key, switch to it and retire the old one; continues an interrupted rotation')
    .addArgument(
      new Argument('<keys...>', "the signing key, the hub's CA, or both").choices(['signing', 'hub']),
    )
    .option('--from <path>', 'your own signing key (PEM), or a directory with tls.crt, tls.key and ca.crt')
    .addOption(new Option('--until <step>', 'stop after this step').choices(['add', 'switch']))
    .option('--force', 'do not wait for nodes')
    .addOption(new Option('--compromised', 'retire all present keys at once').conflicts('until'))
    .action(run)
  const fingerprint = new Command('fingerprint')
    .description('print the fingerprint that sites pass to `tributary join --trust`')
    .action((flags: RotateFlags) =>
      runAndReportErrors(async () => (await import('./fingerprint.ts')).printFingerprint(flags)),
    )
  const namespace = "the chart's namespace (default: that of the running operator)"
  return new Command('keys')
    .description("show or rotate the signing key and the hub's certificate")
    .addCommand(addConnectionOptions(status, namespace))
    .addCommand(addConnectionOptions(rotate, namespace))
    .addCommand(addConnectionOptions(fingerprint, namespace))
}
