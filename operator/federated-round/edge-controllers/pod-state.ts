import { createHash } from 'node:crypto'
import type { EdgeControllerView, FederatedRound } from '../../runtime/types.ts'

/** The name is unique for each zone and epoch. */
export function getControllerPodName(
  campaign: Pick<FederatedRound, 'name' | 'uid'>,
  zone: string,
  epoch: number,
): string {
  const hash = createHash('sha256').update(`${campaign.uid}/zone/${zone}`).digest('hex').slice(0, 12)
  return `${campaign.name.slice(0, 40).replace(/[-.]+$/, '')}-${hash}-${epoch}`
}

export function isFinished({ phase }: EdgeControllerView): boolean {
  return phase === 'Failed' || phase === 'Succeeded'
}

export function describePodProblem({ reason, message }: EdgeControllerView): string {
  return [reason, message].filter((part) => part !== '').join(': ')
}
