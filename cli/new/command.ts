import { Argument, Command } from 'commander'
import { DEVICES, EXAMPLES, type Example } from './examples.ts'
import { runAndReportErrors } from '../errors.ts'

interface Flags {
  devices: string[]
}

export function createNewCommand(): Command {
  return new Command('new')
    .description('create an example campaign folder with manifests, a model and data for each device')
    .addArgument(new Argument('<example>', 'example to start from').choices(EXAMPLES))
    .argument('[folder]', 'folder to create (default: the example name)')
    .option('--devices <name...>', 'device names', DEVICES)
    .action((example: Example, folder: string = example, { devices }: Flags) =>
      runAndReportErrors(async () => {
        const { getUnit, writeExample } = await import('./new.ts')
        const { formatNextSteps } = await import('./next-steps.ts')
        const { nodes, test } = await writeExample({ example, folder, devices, seed: 1 })
        const rows = [...nodes.values()].reduce((sum, file) => sum + file.rows, 0)
        process.stdout.write(
          `${folder}: manifests, a model, and ${rows} ${getUnit(test)} on ${nodes.size} devices. ${formatNextSteps(example, folder)}\n`,
        )
      }),
    )
}
