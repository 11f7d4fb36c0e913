// Runs kubectl against a test API server and installs the CRDs.
import { fileURLToPath } from 'node:url'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { CommandError } from '#build/common/run.ts'
import { runTool } from '#build/tools/tools.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { KINDS } from '../kinds.ts'
import { GROUP } from '../common/names.ts'

export type Kubectl = (args: string[], input?: unknown) => Promise<string>

export function createKubectl(server: ApiServer): Kubectl {
  return (args, input) =>
    runTool('kubectl', [`--kubeconfig=${server.kubeconfig}`, ...args], {
      ...(input === undefined ? {} : { input: JSON.stringify(input) }),
    })
}

/** Returns the command's stderr if it failed, or undefined if it succeeded. */
export async function captureRejection(attempt: Promise<string>): Promise<string | undefined> {
  try {
    await attempt
    return undefined
  } catch (error) {
    if (error instanceof CommandError && error.exitCode !== null) return error.stderr
    throw error
  }
}

export async function installCrds(kubectl: Kubectl): Promise<void> {
  await kubectl([
    'apply',
    '--server-side',
    '--force-conflicts',
    `--filename=${fileURLToPath(new URL('../yaml', import.meta.url))}`,
  ])
  const names = KINDS.map(({ plural }) => `customresourcedefinition/${plural}.${GROUP}`)
  // `kubectl wait` fails on a CRD that has no conditions yet.
  await waitFor({ what: 'the CRDs to be established', timeoutMs: 60_000 }, () =>
    kubectl(['wait', '--for=condition=Established', '--timeout=60s', ...names]),
  )
  // CRDs become Established before they appear in discovery.
  await waitFor({ what: 'the CRDs to appear in discovery', timeoutMs: 60_000 }, async () => {
    const known = await kubectl(['api-resources', `--api-group=${GROUP}`, '--output=name', '--cached=false'])
    return KINDS.every(({ plural }) => known.includes(plural)) ? true : undefined
  })
}
