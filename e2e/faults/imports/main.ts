// `make faults T=e2e/faults/imports`: brings pretrained ResNet-18 to the nodes of a dedicated cluster.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { step } from '#build/common/progress.ts'
import { runOnCluster } from '../on-cluster.ts'
import { pushAndPull, withdrawApi } from './push.ts'
import { exportResNet } from './resnet.ts'
import { downloadFromServers } from './servers.ts'

await runOnCluster({ name: 'imports', topology: defaultTopology }, async (cluster, progress) => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'tributary-imports-'))
  const resnet = await step(progress, 'export ResNet-18', () => exportResNet(directory.path))
  const rows = [
    ...(await step(progress, 'push and pull', () => pushAndPull(cluster, resnet))),
    ...(await step(progress, 'download from servers', () => downloadFromServers(cluster, resnet))),
    ...(await step(progress, 'withdraw the API', () => withdrawApi(cluster))),
  ]
  return { rows }
})
