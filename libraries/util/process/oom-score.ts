import { readFileSync, writeFileSync } from 'node:fs'
import { tryCall } from '../attempt.ts'

/**
 * Makes the OOM killer choose this process, and the children that it starts later, before the node's other programs.
 * The kubelet gives a container a lower score the more memory it requests, which would favor a training pod over the
 * smaller agent. Raising the score needs no privilege.
 */
export function raiseOomScore(): void {
  try {
    writeFileSync('/proc/self/oom_score_adj', '1000')
  } catch {
    // Only Linux has this score.
  }
}

/** Under cgroup v2, the kubelet has the OOM killer stop a whole container if it chooses one of its processes. */
export function isKilledAsGroup(cgroupDir = '/sys/fs/cgroup'): boolean {
  return tryCall(() => readFileSync(`${cgroupDir}/memory.oom.group`, 'utf8').trim()) === '1'
}
