// Cluster CLI used by the Makefile: up, down, status, tools, apiserver.
import { Command, Option } from 'commander'
import { startApiServer } from './api-server.ts'
import type { ProviderName } from './cluster.ts'
import { toolCacheFolder } from '#build/common/paths.ts'
import { createProgress } from '#build/common/progress.ts'
import { attachCluster, chooseProvider } from './providers.ts'
import { apiServerTools, kindTools, netnsTools } from '#build/tools/tool-list.ts'
import { ensureTools } from '#build/tools/tools.ts'
import { getErrorMessage } from '#util/errors.ts'
import { defaultTopology } from './topology.ts'

const progress = createProgress()

interface ClusterFlags {
  readonly name: string
  readonly provider?: ProviderName
}

const program = new Command('cluster').description('Real Kubernetes clusters for development and tests')

clusterCommand('up', 'start the cluster, or verify that it is running').action(
  async (flags: ClusterFlags) => {
    const provider = await chooseProvider(flags.provider)
    progress.note(`cluster "${flags.name}" (provider: ${provider.name})`)
    const cluster = await provider.up({
      name: flags.name,
      topology: defaultTopology,
      progress,
      toolCacheFolder,
    })
    process.stdout.write(
      await cluster.kubectl(['get', 'nodes', '--label-columns=topology.kubernetes.io/zone']),
    )
    progress.note(`export KUBECONFIG=${cluster.kubeconfig}`)
  },
)

clusterCommand('down', 'stop the cluster and remove all its resources').action(
  async (flags: ClusterFlags) => {
    const provider = await chooseProvider(flags.provider)
    await provider.down({ name: flags.name, progress, toolCacheFolder })
  },
)

clusterCommand('status', 'show the cluster status; exits with 1 if the cluster is not running').action(
  async (flags: ClusterFlags) => {
    const cluster = await attachCluster(flags.name)
    if (cluster === undefined) {
      process.stdout.write(
        `cluster "${flags.name}" is not fully running; run "up" to start the missing components\n`,
      )
      process.exitCode = 1
      return
    }
    process.stdout.write(await cluster.kubectl(['get', 'nodes', '--output=wide']))
    process.stdout.write(`KUBECONFIG=${cluster.kubeconfig}\n`)
  },
)

program
  .command('tools')
  .description('build the Kubernetes binaries and other cluster tools')
  .addOption(
    new Option('--for <use>', "tool set to build; defaults to the set for this machine's provider").choices([
      'apiserver',
      'netns',
      'kind',
    ]),
  )
  .action(async (flags: { readonly for?: 'apiserver' | ProviderName }) => {
    const use = flags.for ?? (await chooseProvider()).name
    const names = { apiserver: apiServerTools, netns: netnsTools, kind: kindTools }[use]
    await ensureTools(names, { cacheFolder: toolCacheFolder, progress })
  })

program
  .command('apiserver')
  .description('run only etcd and kube-apiserver, until interrupted')
  .action(async () => {
    await ensureTools(apiServerTools, { cacheFolder: toolCacheFolder, progress })
    const server = await startApiServer()
    process.stdout.write(`KUBECONFIG=${server.kubeconfig}\n`)
    // Neither the server's processes nor a signal listener keeps this process alive.
    using _alive = setInterval(() => undefined, 60_000)
    await new Promise<void>((resolve) => {
      for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => resolve())
    })
    await server.stop()
  })

function clusterCommand(name: string, description: string): Command {
  return program
    .command(name)
    .description(description)
    .option('--name <name>', 'name of the cluster', 'default')
    .addOption(new Option('--provider <provider>', 'kind or netns').choices(['kind', 'netns']))
}

try {
  await program.parseAsync()
} catch (error) {
  process.stderr.write(`${getErrorMessage(error)}\n`)
  process.exitCode = 1
}
