// The program's commands and their flags. What each of them does is program.ts's to say.
import { Command } from 'commander'

import { OWNERS_COMMANDS, type OwnersCommand } from './agent/owners-commands.ts'
import { TERMINATION_LOG } from './ending.ts'

export interface CommonFlags {
  terminationLog: string
}

export interface TrainFlags extends CommonFlags {
  tokenFile: string
  dataFolder: string
  workFolder: string
}

export interface PrepareFlags extends CommonFlags {
  folder?: string
  campaignsFolder: string
  owner: string
  keepDays: string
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

export interface OwnerFlags {
  stateFolder: string
}

export interface Actions {
  readonly train: (flags: TrainFlags) => Promise<void>
  readonly prepare: (flags: PrepareFlags) => Promise<void>
  readonly serve: (flags: ServeFlags) => Promise<void>
  readonly fetch: (flags: FetchFlags) => Promise<void>
  readonly agent: (flags: ServeFlags & FetchFlags) => Promise<void>
  readonly aggregate: (flags: AggregateFlags) => Promise<void>
  readonly collect: (flags: CollectFlags) => Promise<void>
  readonly own: (command: OwnersCommand, model: string, flags: OwnerFlags) => Promise<void>
}

const TOKEN_FILE = [
  '--token-file <path>',
  "the pod's token for the hub, read anew for each call",
  '/var/run/secrets/tributary/token',
] as const
const MODELS_FOLDER = [
  '--state-folder <path>',
  'folder that keeps the models over restarts',
  '/var/lib/tributary',
] as const
const HOST = ['--host <address>', 'address to listen on; all of this machine unless given'] as const
const PORT = ['--port <number>', 'port of the Open Inference Protocol, health and metrics', '8000'] as const
const TLS_FOLDER = [
  '--tls-folder <path>',
  'folder with tls.crt and tls.key; plain HTTP unless given',
] as const
const TOKENS_FOLDER = [
  '--tokens-folder <path>',
  'folder with the files inference and feedback, one bearer token per line; no authentication unless given',
] as const

export function commands(version: string, actions: Actions): Command {
  const edge = new Command('tributary-edge').version(version)
  addCampaignCommands(edge, actions)
  addAgentCommands(edge, actions)
  addCollectCommand(edge, actions)
  for (const command of edge.commands) {
    command.option('--termination-log <file>', 'takes the reason of a failure', TERMINATION_LOG)
  }
  addOwnersCommands(edge, actions)
  return edge
}

function addCampaignCommands(edge: Command, { train, prepare, aggregate }: Actions): void {
  edge
    .command('train')
    .description("train on this node's data for one campaign, then exit")
    .option(...TOKEN_FILE)
    .option('--data-folder <path>', 'folder that the data set lies in', '/data')
    .option(
      '--work-folder <path>',
      'folder for downloads, the finished update and what the strategy keeps',
      '/work',
    )
    .action(train)
  edge
    .command('prepare-folder')
    .description("make the campaign's folder on the node before training, as root, and remove unused ones")
    .option('--folder <path>', 'prepare this folder, and nothing else')
    .option('--campaigns-folder <path>', 'folder that holds a folder for each campaign', '/campaigns')
    .requiredOption('--owner <number>', 'user and group that training runs as')
    .option('--keep-days <number>', 'folders of other campaigns that were not used for so long go', '30')
    .action(prepare)
  edge
    .command('aggregate')
    .description("take a zone's updates for one campaign and send their sum to the hub")
    .option(...TOKEN_FILE)
    .option('--state-folder <path>', 'folder that keeps all that was accepted', '/var/lib/tributary')
    .option(...HOST)
    .option('--health-port <number>', 'port of health and metrics on 127.0.0.1; none unless given')
    .action(aggregate)
}

function addAgentCommands(edge: Command, { serve, fetch, agent }: Actions): void {
  edge
    .command('serve')
    .description('serve the models in a folder of the node, and those that `fetch` brings there')
    .option(...MODELS_FOLDER)
    .option(...HOST)
    .option(...PORT)
    .option(...TLS_FOLDER)
    .option(...TOKENS_FOLDER)
    .action(serve)
  edge
    .command('fetch')
    .description('fetch the models that the hub distributes for `serve`, and report what that one has loaded')
    .option(...TOKEN_FILE)
    .option(...MODELS_FOLDER)
    .action(fetch)
  edge
    .command('agent')
    .description('`serve` and `fetch` in one process')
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
    .description('hear the devices of a DeviceProfile and keep what they say, for training on this node')
    .option(...TOKEN_FILE)
    .option('--readings-folder <path>', 'folder that keeps a database for each sensor', '/readings')
    .option('--secrets-folder <path>', 'folder that holds a folder for each Secret', '/secrets')
    .option('--certificates-folder <path>', 'folder that keeps the key for OPC UA', '/certificates')
    .action(collect)
}

/** People run them beside `serve`: how they end is no news of the pod. */
function addOwnersCommands(edge: Command, { own }: Actions): void {
  const descriptions: Record<OwnersCommand, string> = {
    hold: 'keep the loaded version of a model on this node, whatever the hub wants',
    release: 'let further versions take over again',
    confirm: 'let the version take over that waits for it',
  }
  for (const command of OWNERS_COMMANDS) {
    edge
      .command(command)
      .description(descriptions[command])
      .argument('<namespace>/<name>', 'the model, by its EdgeModel')
      .option(...MODELS_FOLDER)
      .action(async (model: string, flags: OwnerFlags) => await own(command, model, flags))
  }
}
