// Declares the commands and flags of the edge program. actions/ implements them.
import { Command } from 'commander'

import { OVERRIDE_COMMANDS, type OverrideCommand } from './model-server/store/override-commands.ts'
import { TERMINATION_LOG } from './shutdown.ts'

export interface CommonFlags {
  terminationLog: string
}

export interface TrainFlags extends CommonFlags {
  tokenFile: string
  dataFolder: string
  workFolder: string
  handoverFolder: string
  historyFolder: string
  trainerFolder?: string
  protection?: string
}

export interface PrepareFlags extends CommonFlags {
  folder?: string
  handoverFolder?: string
  campaignsFolder: string
  owner: string
  keepDays: string
  identity?: true
}

export interface ServeFlags extends CommonFlags {
  host?: string
  stateFolder: string
  port: string
  tlsFolder?: string
  tokensFolder?: string
}

export interface FetchFlags extends CommonFlags {
  tokenFile: string
  stateFolder: string
}

export interface AggregateFlags extends CommonFlags {
  host?: string
  tokenFile: string
  stateFolder: string
  healthPort?: string
}

export interface CollectFlags extends CommonFlags {
  tokenFile: string
  readingsFolder: string
  secretsFolder: string
  certificatesFolder: string
}

export interface WriteExampleFlags extends CommonFlags {
  file: string
  node: string
}

export interface CheckExampleFlags extends CommonFlags {
  model: string
  host: string
  port: string
  tls: string
  accessFolder: string
}

export interface OverrideFlags {
  stateFolder: string
}

export interface Actions {
  readonly train: (flags: TrainFlags) => Promise<void>
  readonly preflight: (flags: TrainFlags) => Promise<void>
  readonly prepare: (flags: PrepareFlags) => Promise<void>
  readonly serve: (flags: ServeFlags) => Promise<void>
  readonly awaitReady: () => Promise<void>
  readonly fetch: (flags: FetchFlags) => Promise<void>
  readonly agent: (flags: ServeFlags & FetchFlags) => Promise<void>
  readonly aggregate: (flags: AggregateFlags) => Promise<void>
  readonly collect: (flags: CollectFlags) => Promise<void>
  readonly writeExample: (flags: WriteExampleFlags) => Promise<void>
  readonly checkExample: (flags: CheckExampleFlags) => Promise<void>
  readonly override: (command: OverrideCommand, model: string, flags: OverrideFlags) => Promise<void>
}

const TOKEN_FILE = [
  '--token-file <path>',
  "file with the pod's token for the hub; reread on every call",
  '/var/run/secrets/tributary/token',
] as const
const MODELS_FOLDER = [
  '--state-folder <path>',
  'directory that stores the models across restarts',
  '/var/lib/tributary',
] as const
const HOST = ['--host <address>', 'address to listen on (default: all interfaces)'] as const
const PORT = [
  '--port <number>',
  'port for the Open Inference Protocol, health checks and metrics',
  '8000',
] as const
const TLS_FOLDER = [
  '--tls-folder <path>',
  'directory with tls.crt and tls.key (default: plain HTTP)',
] as const
const TOKENS_FOLDER = [
  '--tokens-folder <path>',
  'directory with the files "inference" and "feedback", one bearer token per line (default: no authentication)',
] as const

export function createCli(version: string, actions: Actions): Command {
  const edge = new Command('tributary-edge').version(version)
  addCampaignCommands(edge, actions)
  addAgentCommands(edge, actions)
  addCollectCommand(edge, actions)
  addExampleCommands(edge, actions)
  for (const command of edge.commands) {
    command.option('--termination-log <file>', 'file to write the failure reason to', TERMINATION_LOG)
  }
  addOverrideCommands(edge, actions)
  return edge
}

function addCampaignCommands(edge: Command, { train, preflight, prepare, aggregate }: Actions): void {
  edge
    .command('train')
    .description("train on this node's data for one campaign, then exit")
    .option(...TOKEN_FILE)
    .option('--data-folder <path>', 'directory that contains the data set', '/data')
    .option(
      '--work-folder <path>',
      'directory for downloads, the finished update and strategy state',
      '/work',
    )
    .option(
      '--handover-folder <path>',
      "directory from which the node's agent reads personal parameters",
      '/handover',
    )
    .option(
      '--history-folder <path>',
      "directory that records what the model's campaigns have trained on",
      '/history',
    )
    .option(
      '--trainer-folder <path>',
      'directory shared with a container trainer (default: $TRIBUTARY_TRAINER; without it, the built-in engine trains)',
    )
    .option(
      '--protection <json>',
      'clipping, privacy guarantee and secure aggregation, which the hub cannot override (default: none)',
    )
    .action(train)
  edge
    .command('preflight')
    .description('check this node for `tributary preflight`, and write the result to the termination log')
    .option(...TOKEN_FILE)
    .option('--data-folder <path>', 'directory that contains the data set', '/data')
    .option('--work-folder <path>', 'directory whose free space is measured', '/work')
    .action(preflight)
  edge
    .command('prepare-folder')
    .description(
      "create the campaign's directory on the node and remove unused ones (runs as root before training)",
    )
    .option('--folder <path>', 'prepare only this directory')
    .option('--campaigns-folder <path>', 'parent directory of the per-campaign directories', '/campaigns')
    .option('--handover-folder <path>', 'also share this directory between training and the agent')
    .requiredOption('--owner <number>', 'user and group ID that training runs as')
    .option(
      '--keep-days <number>',
      "remove other campaigns' directories that have been unused for this many days",
      '30',
    )
    .option(
      '--identity',
      "create the node's identity key for secure aggregation, and write its public half to the termination log",
    )
    .action(prepare)
  edge
    .command('aggregate')
    .description("aggregate a zone's updates for one campaign and send the result to the hub")
    .option(...TOKEN_FILE)
    .option('--state-folder <path>', 'directory that stores the accepted updates', '/var/lib/tributary')
    .option(...HOST)
    .option('--health-port <number>', 'port for health checks and metrics on 127.0.0.1 (default: disabled)')
    .action(aggregate)
}

function addAgentCommands(edge: Command, { serve, awaitReady, fetch, agent }: Actions): void {
  edge
    .command('serve')
    .description('serve the models in the state directory, including those that `fetch` downloads')
    .option(...MODELS_FOLDER)
    .option(...HOST)
    .option(...PORT)
    .option(...TLS_FOLDER)
    .option(...TOKENS_FOLDER)
    .action(serve)
  edge
    .command('await-ready')
    .description("wait until this pod's `serve` is ready; the startup probe with the chart's agent.surge")
    .action(awaitReady)
  edge
    .command('fetch')
    .description('download models from the hub for `serve`, and report the loaded versions to the hub')
    .option(...TOKEN_FILE)
    .option(...MODELS_FOLDER)
    .action(fetch)
  edge
    .command('agent')
    .description('run `serve` and `fetch` in one process')
    .option(...TOKEN_FILE)
    .option(...MODELS_FOLDER)
    .option(...HOST)
    .option(...PORT)
    .option(...TLS_FOLDER)
    .option(...TOKENS_FOLDER)
    .action(agent)
}

function addCollectCommand(edge: Command, { collect }: Actions): void {
  edge
    .command('collect')
    .description("collect and store the readings of a DeviceProfile's sensors for training on this node")
    .option(...TOKEN_FILE)
    .option('--readings-folder <path>', 'directory that stores one database per sensor', '/readings')
    .option('--secrets-folder <path>', 'directory with one subdirectory per Secret', '/secrets')
    .option('--certificates-folder <path>', 'directory that stores the OPC UA client key', '/certificates')
    .action(collect)
}

function addExampleCommands(edge: Command, { writeExample, checkExample }: Actions): void {
  edge
    .command('write-example')
    .description("write a node's generated data for the quick start, and remove it when stopped")
    .requiredOption('--file <path>', 'CSV file to write')
    .requiredOption('--node <name>', 'name of the node, which determines the data')
    .action(writeExample)
  edge
    .command('check-example')
    .description("check the trained quick start's predictions, and write the result to the termination log")
    .requiredOption('--model <namespace>.<name>', 'model to request predictions from')
    .requiredOption('--host <address>', "IP address of the node's agent")
    .option(...PORT)
    .option('--tls <true|false>', 'whether the agent uses TLS', 'false')
    .option('--access-folder <path>', "directory with the agent's certificates and tokens", '/access')
    .action(checkExample)
}

/** Users run these commands in the pod that runs `serve`, so they must not write its termination log. */
function addOverrideCommands(edge: Command, { override }: Actions): void {
  const descriptions: Record<OverrideCommand, string> = {
    hold: 'keep the loaded version of a model on this node, overriding the hub',
    release: 'remove the hold so that new versions can become active',
    confirm: 'allow the version that is awaiting confirmation to become active',
  }
  for (const command of OVERRIDE_COMMANDS) {
    edge
      .command(command)
      .description(descriptions[command])
      .argument('<namespace>/<name>', 'namespace and name of the EdgeModel')
      .option(...MODELS_FOLDER)
      .action(async (model: string, flags: OverrideFlags) => await override(command, model, flags))
  }
}
