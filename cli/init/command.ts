import { Command, Option } from 'commander'
import { runAndReportErrors } from '../errors.ts'
import { print } from '../output/print.ts'
import { type InitFlags, parseCount, parseEpsilon } from './flags.ts'
import { TASKS } from './proposal.ts'

export function createInitCommand(): Command {
  return new Command('init')
    .description('create a campaign folder from your own data, with manifests and a model')
    .argument('<folder>', 'folder to create')
    .requiredOption(
      '--data <path...>',
      "one file or directory per node, one table to split, or the sites' descriptions",
    )
    .option('--label <column>', 'column to predict')
    .option('--ignore <column...>', 'columns of a table that the model must not use')
    .option(
      '--group <column>',
      'column that names the patient, user or engine of each row, or none (default: guessed)',
    )
    .option(
      '--set <field=value...>',
      'settings of the data set, such as csv.header=a,b,c, csv.skipLines=1-120 or sqlite.table=log; null removes a guess',
    )
    .option('--sheet <name>', 'sheet of Excel workbooks (default: the first visible one)')
    .option(
      '--model <model>',
      'trees, linear, or an ONNX file to train (default for tables: a small built-in network)',
    )
    .addOption(new Option('--task <task>', 'what to learn (default: guessed from the label)').choices(TASKS))
    .option('--horizon <rows>', 'forecast the label this many rows ahead', parseCount)
    .option('--test <path>', 'test set: data that no node has')
    .option('--split-by <column>', 'split the table into one node per value of this column')
    .addOption(
      new Option('--nodes <count>', 'split the table into this many nodes')
        .argParser(parseCount)
        .conflicts('splitBy'),
    )
    .option(
      '--epsilon <epsilon>',
      'protect each row, or each group, with differential privacy; the default model is then linear',
      parseEpsilon,
    )
    .option('--draft', 'write the proposed folder even if its check fails, so that you can correct it')
    .action((folder: string, flags: InitFlags) =>
      runAndReportErrors(async () => {
        const [{ init }, { askOnTerminal }] = await Promise.all([
          import('./init.ts'),
          import('./question.ts'),
        ])
        const ask = process.stdin.isTTY && process.stderr.isTTY ? askOnTerminal : undefined
        await print(`${(await init(folder, flags, ask)).join('\n')}\n`)
      }),
    )
}
