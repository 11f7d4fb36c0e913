import { Command, InvalidArgumentError } from 'commander'
import type { InspectFlags } from './inspect-folder.ts'

const DEFAULT_SAMPLES = 5
const MAX_SAMPLES = 1_000_000

export function createDataCommand(): Command {
  const data = new Command('data').description('inspect device data')
  data
    .command('inspect')
    .description(
      "read each device's data as a training pod would and show the result (exit status 1 if any data is rejected)",
    )
    .argument('<folder>', 'folder with manifests and data/<device>/; without manifests, it proposes some')
    .option('--device <name>', 'inspect only this device, or test/ for the test set of images or audio')
    .option('--samples <count>', 'number of samples to show', parseCount, DEFAULT_SAMPLES)
    .option('--sheet <file>', 'for images and audio: write a PNG contact sheet of what the model sees')
    .option('--json', 'print JSON')
    .action(async (folder: string, flags: InspectFlags) => {
      const { inspectFolder } = await import('./inspect-folder.ts')
      process.exitCode = await inspectFolder(folder, flags)
    })
  return data
}

function parseCount(text: string): number {
  if (/^\d+$/.test(text) && Number(text) <= MAX_SAMPLES) return Number(text)
  throw new InvalidArgumentError(`Expected an integer from 0 to ${MAX_SAMPLES}.`)
}
