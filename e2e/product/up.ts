// Creates or reuses a cluster and installs Tributary on it, for the demo and the e2e tests. Idempotent.
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { toolCacheFolder } from '#build/common/paths.ts'
import { type Progress, step } from '#build/common/progress.ts'
import { chooseProvider } from '#e2e/cluster/providers.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import type { Topology } from '#e2e/cluster/topology.ts'
import { ensureImages } from '#e2e/images/ensure.ts'
import { imageArchive } from '#build/images/build.ts'
import { images } from '#build/images/bundle.ts'
import { toImageArchitecture } from '#build/images/platform.ts'
import { CHART, installRelease, type Release } from './install.ts'

/** Name of the cluster shared by `make up`, `make demo-cluster` and the product's scenarios. */
export const CLUSTER = 'default'

/** A name other than CLUSTER creates a separate cluster. */
export interface ClusterChoice {
  name: string
  topology: Topology
}

const SHARED: ClusterChoice = { name: CLUSTER, topology: defaultTopology }

const requestCpu = (cpu: string): object => ({ resources: { requests: { cpu } } })

/** All nodes share this machine's CPUs. With the default requests, training pods would starve agents and collectors. */
export const CPU_REQUESTS = {
  agent: { ...requestCpu('250m'), fetcher: requestCpu('100m') },
  collector: requestCpu('100m'),
}

export async function clusterUp(progress: Progress, choice = SHARED): Promise<Cluster> {
  const provider = await chooseProvider()
  progress.note(`cluster "${choice.name}" (provider: ${provider.name})`)
  return provider.up({ name: choice.name, progress, toolCacheFolder, topology: choice.topology })
}

export async function clusterDown(progress: Progress, name = CLUSTER): Promise<void> {
  await (await chooseProvider()).down({ name, progress, toolCacheFolder })
}

/** Builds both images, loads them onto every node and installs the chart. */
export async function productUp(
  cluster: Cluster,
  progress: Progress,
  values: Release['values'] = {},
): Promise<void> {
  await imagesUp(cluster, progress)
  await step(progress, 'helm upgrade --install tributary', () =>
    installRelease(cluster, { chart: CHART, values }),
  )
}

export async function imagesUp(cluster: Cluster, progress: Progress): Promise<void> {
  const architecture = toImageArchitecture(process.arch)
  await ensureImages(progress)
  await step(progress, 'load images onto the nodes', async () => {
    for (const image of images) await cluster.loadImage(imageArchive(image, architecture))
  })
}
