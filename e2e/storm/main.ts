// `node e2e/storm/main.ts`: runs a baseline campaign, then many campaigns with random kills. All must publish the same
// digest and clean up. Finally, restarts everything and checks that nothing is written for five minutes.
import { setTimeout as sleep } from 'node:timers/promises'
import { Command } from 'commander'
import { createProgress } from '#build/common/progress.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { EXAMPLE } from '#e2e/product/campaign-namespace.ts'
import { runWithKills, runBaseline } from '../product/kill-scenario.ts'
import { copyDataToNodes } from '#e2e/product/example.ts'
import { listOperatorWrites, restartEverything } from '#e2e/product/idle.ts'
import { clusterUp, productUp } from '#e2e/product/up.ts'
import { getErrorMessage } from '#util/errors.ts'

const IDLE_MINUTES = 5

/** Time for status updates to finish after a restart, before idle writes are counted. */
const SETTLE_MS = 20_000

const program = new Command('storm')
  .option('--campaigns <number>', 'number of campaigns to run with kills', '20')
  .option('--kills <number>', 'maximum number of kills per campaign', '5')
  .option('--seed <number>', 'seed of the first campaign; incremented for each further one', '1')
  .action(async (flags: { campaigns: string; kills: string; seed: string }) => {
    const progress = createProgress({
      isTTY: false,
      write: (text) => process.stderr.write(text),
      now: () => performance.now(),
    })
    const cluster = await clusterUp(progress)
    await productUp(cluster, progress)
    await copyDataToNodes(cluster, EXAMPLE, 1)
    const failures = await storm(cluster, Number(flags.campaigns), {
      seed: Number(flags.seed),
      kills: Number(flags.kills),
    })
    const writes = await countIdleWrites(cluster)
    if (failures > 0 || writes > 0) process.exitCode = 1
  })

async function storm(
  cluster: Cluster,
  campaigns: number,
  first: { seed: number; kills: number },
): Promise<number> {
  const want = await runBaseline(cluster, 'storm-calm')
  print(`baseline digest: ${want.digest}`)
  let failures = 0
  for (let index = 0; index < campaigns; index++) {
    const seed = first.seed + index
    const verdict = await runCampaignWithKills(cluster, { seed, kills: first.kills }, want.digest)
    if (!verdict.right) failures++
    print(`campaign ${index + 1} of ${campaigns}, seed ${seed}: ${verdict.text}`)
  }
  print(
    `${campaigns - failures} of ${campaigns} campaigns with kills matched the baseline digest and cleaned up`,
  )
  return failures
}

async function runCampaignWithKills(
  cluster: Cluster,
  storm: { seed: number; kills: number },
  want: string,
): Promise<{ right: boolean; text: string }> {
  try {
    // Recreate the pods, so that CrashLoopBackOff from earlier kills does not slow down this campaign.
    await restartEverything(cluster)
    const { digest, killed } = await runWithKills(cluster, `storm-${storm.seed}`, storm)
    const right = digest === want
    return {
      right,
      text: `${right ? 'digest matches' : `DIGEST MISMATCH ${digest}`}; killed ${killed.join(', ') || 'nothing'}`,
    }
  } catch (error) {
    return { right: false, text: `FAILED: ${getErrorMessage(error)}` }
  }
}

async function countIdleWrites(cluster: Cluster): Promise<number> {
  await restartEverything(cluster)
  await sleep(SETTLE_MS)
  const before = (await listOperatorWrites(cluster)).length
  await sleep(IDLE_MINUTES * 60_000)
  const writes = (await listOperatorWrites(cluster)).slice(before)
  print(`${writes.length} writes in ${IDLE_MINUTES} idle minutes after restarting all components`)
  for (const write of writes) print(`  ${write}`)
  return writes.length
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}

await program.parseAsync()
