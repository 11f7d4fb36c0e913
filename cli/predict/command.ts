import { Command } from 'commander'
import { runAndReportErrors } from '../errors.ts'
import type { PredictFlags } from './predict.ts'

export function createPredictCommand(): Command {
  return new Command('predict')
    .description(
      'apply a model file to a table, or to images or recordings, and write the predictions as CSV',
    )
    .argument('<model>', 'trained or pulled model file')
    .argument('<file>', 'table, image or recording, or a directory of them')
    .option('--keep <column...>', 'columns of a table to copy to the output, such as an id')
    .option(
      '--folder <folder>',
      "campaign folder whose data set describes the file's layout, or the values of a version that stores no settings",
    )
    .option(
      '--profile <name>',
      "with --folder: the DeviceProfile of the file's site, if the profiles read their files differently",
    )
    .option('--out <file>', 'file to write (default: the standard output)')
    .action(async (model: string, file: string, flags: PredictFlags) => {
      await runAndReportErrors(async () => await (await import('./predict.ts')).predict(model, file, flags))
    })
}
