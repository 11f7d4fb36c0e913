// The help of `tributary`: the commands by task, each with one line for the overview and an example.
import type { Command } from 'commander'

interface Topic {
  readonly summary: string
  /** Command lines without `tributary`. A command with subcommands has one for each of them. */
  readonly examples: readonly string[]
}

const topic = (summary: string, ...examples: string[]): Topic => ({ summary, examples })

const GROUPS: Readonly<Record<string, Readonly<Record<string, Topic>>>> = {
  'Prepare a campaign:': {
    init: topic(
      'write a campaign folder for your own data',
      'init churn --data north.csv south.csv --label churned',
    ),
    new: topic('write a campaign folder from an example', 'new digits'),
    check: topic('validate manifests or a campaign folder', 'check churn'),
    data: topic('show what each node reads from its data', 'data inspect churn --samples 3'),
    model: topic(
      'inspect, compile or pack a model file',
      'model inspect model.onnx',
      'model compile model.onnx --loss SoftmaxCrossEntropy --out compiled',
      'model pack exported.onnx --out model.onnx',
    ),
    plan: topic('estimate the time and bytes of a round', 'plan churn'),
    preflight: topic("check a cluster's nodes for a campaign", 'preflight churn -n plant'),
  },
  'Train on this machine:': {
    run: topic('train and serve a campaign folder', 'run churn', 'run churn --out trained --serve'),
    simulate: topic('compare campaigns on virtual nodes', 'simulate churn --plot curves.svg'),
    node: topic('stop or start a node of a run', 'node stop north', 'node start north'),
  },
  'Follow campaigns:': {
    status: topic('show what needs attention on a cluster', 'status -A'),
    watch: topic('follow a campaign until it finishes', 'watch churn -n plant'),
    why: topic(
      'explain a problem and the next step',
      'why churn',
      'why --folder churn',
      'why edgemodel/churn -o json',
    ),
    dashboard: topic(
      'show campaigns and models in a browser',
      'dashboard -n plant',
      'dashboard --folder churn',
    ),
    compare: topic(
      'compare the results of campaigns',
      'compare churn churn-2 -o csv',
      'compare --folder churn churn@1 churn@3',
    ),
    refit: topic('print a campaign that trains on nearly all samples', 'refit churn -n plant'),
    export: topic('write campaigns to MLflow', 'export churn --mlflow http://localhost:5000'),
  },
  'Release and serve models:': {
    versions: topic('list the versions of a model', 'versions churn'),
    rollout: topic(
      'watch, promote or roll back a version',
      'rollout status churn',
      'rollout promote churn',
      'rollout abort churn',
      'rollout undo churn --version 3',
      'rollout reject churn --version 4',
      'rollout retry churn --version 4',
    ),
    push: topic('upload a file as the next version', 'push churn model.onnx'),
    pull: topic('download and verify a version', 'pull churn --version 4 --out churn.onnx'),
    predict: topic(
      'apply a model file to a table, images or audio',
      'predict trained/churn.onnx new.csv --keep id --out scored.csv',
    ),
    serve: topic('serve a model without Kubernetes', 'serve trained/churn.onnx --unsigned'),
  },
  'Take part from outside the cluster:': {
    join: topic(
      'train and serve as a site',
      'join hub.example:30843 --trust FINGERPRINT --dataset scans=/srv/scans',
    ),
    site: topic(
      'decide what runs at this site',
      'site status',
      'site pending',
      'site approve ID',
      'site deny ID --reason unprotected',
      'site decisions',
      'site log',
      'site manifest',
      'site describe --group patient',
    ),
  },
  'Administer a cluster:': {
    backup: topic("save the hub's volume, the keys and the objects", 'backup tributary.tar.gz'),
    restore: topic('restore a backup', 'restore tributary.tar.gz'),
    'rollback-check': topic('list what the previous release would not understand', 'rollback-check'),
    keys: topic(
      'show or rotate the keys of a cluster',
      'keys status -n tributary-system',
      'keys rotate signing hub',
      'keys fingerprint',
    ),
  },
  'Other commands:': {
    completion: topic('print a script for shell completion', 'completion bash'),
  },
}

const TOPICS = Object.entries(GROUPS).flatMap(([group, topics]) =>
  Object.entries(topics).map(([name, entry]) => ({ group, name, ...entry })),
)

/** Adds the commands in the order of the help. A command without a topic is hidden. */
export function addCommands(program: Command, commands: readonly Command[]): void {
  for (const { group, name, summary } of TOPICS) {
    const command = commands.find((each) => each.name() === name)
    if (!command) continue
    program.addCommand(command.helpGroup(group).summary(summary))
    for (const each of [command, ...command.commands])
      each.addHelpText('after', formatExamples(listExamples(each)))
  }
  for (const command of commands.filter(({ parent }) => !parent))
    program.addCommand(command, { hidden: true })
  program
    .commandsGroup('Other commands:')
    .helpCommand(true)
    .configureHelp({ subcommandTerm: (command) => command.name() })
    .addHelpText(
      'after',
      formatExamples(program.commands.slice(0, 1).flatMap(listExamples).concat('run churn')),
    )
}

export function listExamples(command: Command): string[] {
  const path = command.parent?.parent ? `${command.parent.name()} ${command.name()}` : command.name()
  return TOPICS.flatMap(({ examples }) => examples).filter((line) => `${line} `.startsWith(`${path} `))
}

function formatExamples(examples: readonly string[]): string {
  const title = examples.length > 1 ? 'Examples:' : 'Example:'
  return [`\n${title}`, ...examples.map((line) => `  tributary ${line}`)].join('\n')
}
