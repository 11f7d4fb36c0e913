import { Command, Option } from 'commander'
import type { Dependencies } from '../dependencies.ts'
import { parseDuration } from '../duration-parser.ts'
import {
  DEFAULT_DRY_RUN_SECONDS,
  DEFAULT_LISTEN_SECONDS,
  type FlowerFlags,
  type InitFlags,
  parseCount,
  parseEpsilon,
  SECURITY_MODES,
} from './flags.ts'
import { TASKS } from './proposal.ts'

export function createInitCommand({ now }: Pick<Dependencies, 'now'>): Command {
  return addFlowerOptions(createDataCommand()).action(
    async (folder: string, flags: InitFlags | FlowerFlags, command: Command) => {
      const { runInit } = await import('./action.ts')
      await runInit(command, folder, flags, now)
    },
  )
}

function addFlowerOptions(command: Command): Command {
  return command
    .option(
      '--flower <app>',
      'directory of a Flower app, whose ServerApp becomes the campaign; --data is then optional',
    )
    .option('--allow-trainer', "Flower: run the app's code on this machine, with your permissions")
    .option(
      '--metric <name...>',
      'Flower: metrics of the ClientApp that init does not find; NAME=VALUE is one that always has this value',
    )
    .option(
      '--timeout <time>',
      `Flower: limit of each dry run (default: ${DEFAULT_DRY_RUN_SECONDS}s)`,
      parseDuration,
    )
}

function createDataCommand(): Command {
  return new Command('init')
    .description('create a campaign folder from your own data or Flower app, with manifests and a model')
    .argument('<folder>', 'folder to create')
    .option(
      '--data <path...>',
      "one file or directory per node, one table to split, the sites' descriptions, mqtt://HOST/TOPIC or opc.tcp://HOST",
    )
    .option('--label <column>', 'column to predict')
    .option(
      '--events <file>',
      'instead of --label: a table of failures or other events, each with a time and a machine',
    )
    .option(
      '--within <time>',
      'predict whether an event follows within this time, such as 24h',
      parseDuration,
    )
    .option('--ignore <column...>', 'columns of a table that the model must not use')
    .option(
      '--group <column>',
      'column that names the patient, user or engine of each row, or none (default: guessed)',
    )
    .option(
      '--category <column...>',
      'columns whose values are codes, such as the stores for which you will predict again',
    )
    .option('--number <column...>', 'columns that are quantities, although they look like codes or counters')
    .option(
      '--set <field=value...>',
      'settings of the data set, such as csv.header=a,b,c, csv.skipLines=1-120 or sqlite.table=log; null removes a guess, and events.FIELD applies to --events',
    )
    .option('--sheet <name>', 'sheet of Excel workbooks (default: the first visible one)')
    .option(
      '--model <model>',
      'trees, linear, or an ONNX file to train (default for tables: a small built-in network)',
    )
    .addOption(new Option('--task <task>', 'what to learn (default: guessed from the label)').choices(TASKS))
    .option('--horizon <rows>', 'forecast the label this many rows ahead', parseCount)
    .option(
      '--window <rows>',
      'consecutive rows in a sample (default: proposed for forecasts and --events)',
      parseCount,
    )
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
    .option(
      '--listen <time>',
      `how long to listen to a broker or server (default: ${DEFAULT_LISTEN_SECONDS}s)`,
      parseDuration,
    )
    .option('--rebirth', 'Sparkplug B: publish a rebirth request to each edge node whose birth is missing')
    .option('--browse <node>', 'OPC UA: ID or name of the node below which one machine has its variables')
    .addOption(
      new Option('--security <mode>', 'OPC UA: security mode (default: SignAndEncrypt)').choices(
        SECURITY_MODES,
      ),
    )
    .option(
      '--secret <dir>',
      'directory with any of the files username, password, ca.crt, tls.crt and tls.key',
    )
    .option('--draft', 'write the proposed folder even if its check fails, so that you can correct it')
}
