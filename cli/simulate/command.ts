import { Command } from 'commander'
import { createCountParser } from '../count-parser.ts'
import { addDashboardOptions } from '../dashboard/options.ts'
import { SKIP_ALONE } from '../run/command.ts'
import type { SimulateFlags } from './simulate.ts'
import type { Dependencies } from '../dependencies.ts'

/** More seeds hardly narrow the interval, which also covers the samples. */
const MAX_SEEDS = 20

export function createSimulateCommand({ entry, environment, now }: Omit<Dependencies, 'random'>): Command {
  const command = new Command('simulate')
    .description(
      'simulate each FederatedRound of a campaign folder on virtual devices and compare the results',
    )
    .argument('<folder>', 'folder with manifests, the ONNX model, the data and optionally fleet.yaml')
    .option('--csv <file>', 'write a CSV file with one row per round of each FederatedRound')
    .option('--plot <file>', "write an SVG plot of each FederatedRound's metric over virtual time")
    .option(
      '--out <folder>',
      "save each FederatedRound's final model, status and test set metrics to this directory",
    )
    .option(
      '--seeds <count>',
      'repeat each campaign with this many seeds, best five or more, and give the mean and the spread',
      createCountParser(MAX_SEEDS),
    )
    .option(
      '--refit',
      'after the verdict, train again on nearly all samples with the best number of rounds, and save that model',
    )
    .option('--skip-alone', SKIP_ALONE)
  return addDashboardOptions(command).action(async (folder: string, flags: SimulateFlags) => {
    const { simulateFolder } = await import('./simulate.ts')
    process.exitCode = await simulateFolder(folder, { ...flags, entry, environment, now })
  })
}
