// Defines the arguments of `tributary pull`, which also runs as the plugin `kubectl tributary pull`.
import { Command, Option } from 'commander'
import { addModelArguments, addTimeoutOption, parseVersion } from '../cluster/options.ts'
import { runAndReportErrors } from '../errors.ts'
import { FORMATS } from './formats.ts'
import type { PullFlags } from './pull.ts'

export function createPullCommand(): Command {
  const command = new Command('pull').description(
    'download a version of an EdgeModel from a cluster, and verify its signature',
  )
  return addTimeoutOption(addModelArguments(command))
    .option('--version <version>', 'version to download (default: the stable version)', parseVersion)
    .addOption(
      new Option(
        '--format <format>',
        'file format (default: the extension of --out, else onnx, or safetensors for a model without a graph)',
      ).choices(FORMATS),
    )
    .option('-o, --out <file>', 'file to write (default: NAME-vVERSION.FORMAT)')
    .option(
      '--key <file>',
      "public keys (PEM), one of which must have signed the version (default: the cluster's)",
    )
    .option('--save-manifest', 'also write the signed manifest, to the output path plus .manifest.json')
    .option('--save-key <file>', 'also write the public key that verified the version')
    .option('--force', 'replace existing files')
    .action((name: string, flags: PullFlags) =>
      runAndReportErrors(async () => (await import('./pull.ts')).pull(name, flags)),
    )
}
