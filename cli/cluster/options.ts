// The arguments that commands for a cluster share.
import { type Command, InvalidArgumentError, Option } from 'commander'
import { parseTimeout } from '../duration-parser.ts'

export function addModelArguments(command: Command): Command {
  return addConnectionOptions(command.argument('<name>', 'name of the EdgeModel'))
}

/** The options of `ConnectionFlags`. */
export function addConnectionOptions(
  command: Command,
  namespace = "namespace (default: the context's namespace)",
): Command {
  return command
    .option('-n, --namespace <name>', namespace, stripLeadingEquals)
    .option('--context <name>', 'kubeconfig context to use')
    .option('--kubeconfig <file>', 'kubeconfig file to use instead of KUBECONFIG or ~/.kube/config')
    .option('--as <user>', 'user or service account to impersonate')
    .option('--as-group <group>', 'group to impersonate, with --as; can be repeated', appendValue)
}

/** The options of `ReaderFlags`. */
export function addReaderOptions(command: Command): Command {
  const description = 'how long to wait for each response of the API server; 0 waits forever'
  return addConnectionOptions(command).addOption(
    new Option('--request-timeout <duration>', description).argParser(parseTimeout).default(10, '10s'),
  )
}

/** The option of `FolderFlags`. */
export function addFolderOption(command: Command): Command {
  const description = 'read the kept runs of this campaign folder instead of a cluster'
  const ofCluster = ['namespace', 'allNamespaces', 'context', 'kubeconfig', 'as', 'asGroup', 'requestTimeout']
  return command.addOption(new Option('--folder <dir>', description).conflicts(ofCluster))
}

export function addOutputOption(command: Command, formats: readonly string[], description: string): Command {
  return command.addOption(createOutputOption('-o, --output <format>', formats, description))
}

/** Accepts `-o=json`, as kubectl does. */
export function createOutputOption(flags: string, formats: readonly string[], description: string): Option {
  const option = new Option(flags, description).choices(formats)
  const validate = option.parseArg?.bind(option)
  return option.argParser((text) => validate?.(stripLeadingEquals(text), text))
}

export function addFailOnOption(command: Command): Command {
  const description = 'exit with status 3 if there is a finding of this severity or worse'
  return command.addOption(new Option('--fail-on <severity>', description).choices(['critical', 'warning']))
}

/** kubectl accepts `-n=plant` for `-n plant`. */
export function stripLeadingEquals(text: string): string {
  return text.replace(/^=/, '')
}

function appendValue(value: string, earlier: string[] = []): string[] {
  return [...earlier, value]
}

export function parseVersion(text: string): number {
  if (!/^v?[1-9]\d{0,8}$/.test(text)) throw new InvalidArgumentError('Expected a version, such as 4 or v4.')
  return Number(text.replace('v', ''))
}

export function addTimeoutOption(command: Command): Command {
  const description = 'how long to wait without progress, such as 90s or 10m; 0 waits forever'
  return command.addOption(
    new Option('-t, --timeout <duration>', description).argParser(parseTimeout).default(600, '10m'),
  )
}
