// Defines the arguments of `tributary simulate`.
import { Command } from 'commander'
import type { SimulateFlags } from './simulate.ts'
import type { Dependencies } from '../dependencies.ts'

export function createSimulateCommand({ entry }: Pick<Dependencies, 'entry'>): Command {
  return new Command('simulate')
    .description("compare a folder's FederatedRounds on virtual devices in virtual time")
    .argument('<folder>', 'folder with manifests, fleet.yaml, the ONNX model and the data')
    .option('--csv <file>', 'write a CSV file with one row per round of each FederatedRound')
    .option('--plot <file>', "write an SVG plot of each FederatedRound's metric over virtual time")
    .action(async (folder: string, flags: SimulateFlags) => {
      const { simulateFolder } = await import('./simulate.ts')
      process.exitCode = await simulateFolder(folder, { ...flags, entry })
    })
}
