// Defines the arguments of `tributary push`, which also runs as the plugin `kubectl tributary push`.
import { Command, Option } from 'commander'
import { addModelArguments, addTimeoutOption } from '../cluster/options.ts'
import { runAndReportErrors } from '../errors.ts'
import type { PushFlags } from './push.ts'

export function createPushCommand(): Command {
  const command = new Command('push').description(
    'upload a file as the next version of an EdgeModel on a cluster; exit status 1 if it is rejected',
  )
  return addTimeoutOption(addModelArguments(command))
    .argument('<file>', 'ONNX, safetensors or TensorFlow Lite file')
    .option('--force', 'make a new version even if the file already was one')
    .addOption(
      new Option(
        '--scaling <which>',
        'if the model learns its scales and the file has none: whether it expects those of the current version, or raw values',
      ).choices(['Current', 'None'] satisfies PushFlags['scaling'][]),
    )
    .action((name: string, file: string, flags: PushFlags) =>
      runAndReportErrors(async () => (await import('./push.ts')).push(name, file, flags)),
    )
}
