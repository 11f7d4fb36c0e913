import { tmpdir } from 'node:os'
import { Command } from 'commander'
import { runAndReportErrors } from '../errors.ts'

const ACTIONS = [
  ['stop', 'off', "end a node's processes as a power cut would; its disk stays"],
  ['start', 'on', 'start a stopped node again'],
] as const

export function createNodeCommand(): Command {
  const command = new Command('node').description('stop or start a node of a running `tributary run`')
  for (const [name, position, description] of ACTIONS)
    command
      .command(name)
      .description(description)
      .argument('<node>', 'name of the node')
      .option('--pid <pid>', 'process ID of the run, if several runs have this node')
      .action((node: string, { pid }: { pid?: string }) =>
        runAndReportErrors(async () => {
          const { switchNode } = await import('./node.ts')
          process.stdout.write(`${switchNode({ node, position, pid, tempDir: tmpdir() })}\n`)
        }),
      )
  return command
}
