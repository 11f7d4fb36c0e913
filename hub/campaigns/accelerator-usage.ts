// Groups nodes by the accelerator that they last reported. The result's size does not grow with the fleet.
import type { AcceleratorUse } from '#federation/wire/reports/accelerator.ts'
import type { DeviceGroup, TrainedOn } from '#federation/wire/generated/tributary.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'

const MAX_NAMED = 50

/** Returns undefined if no node has reported an accelerator, as in CPU-only campaigns. */
export function groupByAccelerator(
  rounds: Iterable<Pick<Round, 'number' | 'evaluations'>>,
): TrainedOn | undefined {
  const uses = new Map<string, AcceleratorUse>()
  for (const { evaluations } of [...rounds].sort((a, b) => a.number - b.number))
    for (const { participant, device } of evaluations.values()) if (device) uses.set(participant, device)
  const groups = new Map<string, DeviceGroup>()
  for (const [node, use] of [...uses].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const key = `${use.device} ${use.reason}`
    const { count, nodes, ...first } = groups.get(key) ?? { ...use, count: 0, nodes: [] }
    groups.set(key, { ...first, count: count + 1, nodes: count < MAX_NAMED ? [...nodes, node] : nodes })
  }
  return groups.size === 0 ? undefined : { groups: [...groups.values()] }
}
