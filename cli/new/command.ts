import { Argument, Command } from 'commander'
import { CITY, DEVICES, EXAMPLES, type Example } from './examples.ts'
import { runAndReportErrors } from '../errors.ts'

export function createNewCommand(): Command {
  return new Command('new')
    .description('create an example campaign folder with manifests, a model and data for each device')
    .addArgument(new Argument('<example>', 'example to start from').choices([...EXAMPLES, CITY]))
    .argument('[folder]', 'folder to create (default: the example name)')
    .option('--devices <name...>', 'device names', DEVICES)
    .action((example: Example | typeof CITY, folder: string = example, { devices }: { devices: string[] }) =>
      runAndReportErrors(async () => (await import('./new.ts')).createFolder(example, folder, devices)),
    )
}
