import { writeFileSync } from 'node:fs'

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
