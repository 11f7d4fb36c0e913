import { Argument, Command } from 'commander'
import { CITY, DEVICES, EXAMPLES, type Example } from './examples.ts'
import { runAndReportErrors } from '../errors.ts'

interface Flags {
  devices: string[]
}

export function createNewCommand(): Command {
  return new Command('new')
    .description('create an example campaign folder with manifests, a model and data for each device')
    .addArgument(new Argument('<example>', 'example to start from').choices([...EXAMPLES, CITY]))
    .argument('[folder]', 'folder to create (default: the example name)')
    .option('--devices <name...>', 'device names', DEVICES)
    .action((example: Example | typeof CITY, folder: string = example, { devices }: Flags) =>
      runAndReportErrors(async () => {
        const { formatNextSteps } = await import('./next-steps.ts')
        const contents = await writeFolder(example, folder, devices)
        process.stdout.write(`${folder}: ${contents}. ${formatNextSteps(example, folder)}\n`)
      }),
    )
}

/** Returns a description of the folder's contents. */
async function writeFolder(
  example: Example | typeof CITY,
  folder: string,
  devices: string[],
): Promise<string> {
  const { getUnit, writeCity, writeExample } = await import('./new.ts')
  if (example === CITY) {
    // The city has its own default names.
    const nodes = writeCity(folder, devices === DEVICES ? undefined : devices)
    return `manifests for ${nodes} nodes, two models and an application`
  }
  const { nodes, test } = await writeExample({ example, folder, devices, seed: 1 })
  const rows = [...nodes.values()].reduce((sum, file) => sum + file.rows, 0)
  return `manifests, a model, and ${rows} ${getUnit(test)} on ${nodes.size} devices`
}
