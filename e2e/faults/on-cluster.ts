/*
 * Runs a fault suite on a temporary cluster with Tributary and the digits data. --keep leaves the cluster running.
 * Usage: node e2e/faults/<suite>/main.ts [--keep] [--out FILE]
 */
import { Command } from 'commander'
import { report, type Row } from '#build/report/rows.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { type Progress, createProgress } from '#build/common/progress.ts'
import { EXAMPLE } from '#e2e/product/campaign-namespace.ts'
import { copyDataToNodes } from '#e2e/product/example.ts'
import { clusterDown, clusterUp, productUp, type ClusterChoice } from '#e2e/product/up.ts'

/** @param install installs Tributary on the cluster; defaults to the current version */
export async function runOnCluster(
  choice: ClusterChoice,
  runSuite: (cluster: Cluster, progress: Progress) => Promise<{ rows: Row[] }>,
  install = productUp,
): Promise<void> {
  const program = new Command(choice.name)
    .option('--keep', 'leave the cluster running')
    .option('--out <file>', 'write the result rows to this file')
    .action(async ({ keep }: { keep?: true }) => {
      const progress = createProgress()
      try {
        const cluster = await clusterUp(progress, choice)
        await install(cluster, progress)
        await copyDataToNodes(cluster, EXAMPLE, 1)
        report(await runSuite(cluster, progress))
      } finally {
        if (!keep) await clusterDown(progress, choice.name)
      }
    })
  await program.parseAsync()
}
