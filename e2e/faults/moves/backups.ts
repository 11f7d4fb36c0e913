// Backs up a running campaign at random moments, and restores each backup.
import assert from 'node:assert/strict'
import { randomInt } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { run } from '#build/common/run.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { ARCHIVE, runSection } from '#e2e/product/backup-page.ts'
import { EXAMPLE, withSpec } from '#e2e/product/campaign-namespace.ts'
import { getRound, type Ref, waitForRound } from '#e2e/product/campaign-status.ts'
import { applyManifests } from '#e2e/product/example.ts'
import { TIMEOUT_MS } from '#e2e/product/restore-scenario.ts'

export const BACKUPS = 20
const MAX_PAUSE_MS = 2000
const CAMPAIGN = 'backed-up'

export interface SavedBackup {
  readonly directory: string
  readonly versions: readonly number[]
}

export async function backUpDuringCampaign(
  cluster: Cluster,
  model: Ref,
  parent: string,
): Promise<SavedBackup[]> {
  const campaign = { namespace: model.namespace, name: CAMPAIGN }
  const spec = { rounds: 1000, publish: 'EveryRound', completion: { minUpdates: 2 }, training: { epochs: 1 } }
  await applyManifests(cluster, EXAMPLE, model.namespace, {
    files: ['federated-round'],
    change: (round) => ({ ...withSpec(round, spec), metadata: { name: CAMPAIGN } }),
  })
  await waitForRound(cluster, campaign, {
    what: 'round 2',
    timeoutMs: TIMEOUT_MS,
    when: ({ round = 0 }) => round >= 2,
  })
  const backups: SavedBackup[] = []
  while (backups.length < BACKUPS) {
    await sleep(randomInt(MAX_PAUSE_MS))
    const directory = path.join(parent, String(backups.length))
    await mkdir(directory)
    await runSection(cluster, directory, 'Back up')
    const names = await run('tar', ['-tf', ARCHIVE], { cwd: directory })
    const versions = [...names.matchAll(/\/versions\/(\d+)\.json$/gm)].map(([, version]) => Number(version))
    backups.push({ directory, versions: versions.sort((a, b) => a - b) })
  }
  assert.notEqual((await getRound(cluster, campaign))?.status?.phase, 'Failed')
  assert.notDeepEqual(backups[0]?.versions, backups.at(-1)?.versions, 'the campaign made no progress')
  await cluster.kubectl([
    'patch',
    'federatedround',
    CAMPAIGN,
    `--namespace=${model.namespace}`,
    '--type=merge',
    '--patch={"spec":{"suspend":true}}',
  ])
  return backups
}

/** Returns the number of backups after whose restore the hub delivered their newest version. */
export async function restoreEach(
  cluster: Cluster,
  model: Ref,
  backups: readonly SavedBackup[],
): Promise<number> {
  for (const { directory, versions } of backups) {
    await runSection(cluster, directory, 'Restore')
    await pullVersions(cluster, model, directory, versions.slice(-1))
  }
  return backups.length
}

/** `pull` verifies each file against its signed manifest. */
export async function pullVersions(
  cluster: Cluster,
  { namespace, name }: Ref,
  directory: string,
  versions: readonly number[],
): Promise<void> {
  const flags = [`--namespace=${namespace}`, `--kubeconfig=${cluster.kubeconfig}`, '--force']
  for (const version of versions) {
    await waitFor({ what: `version ${version}`, timeoutMs: TIMEOUT_MS, intervalMs: 2000 }, () =>
      run(process.execPath, [CLI_PROGRAM, 'pull', name, `--version=${version}`, ...flags], {
        cwd: directory,
      }),
    )
  }
}
