/*
 * Measures operator and hub under simulated nodes. `selected` nodes are eligible and `asked` are sampled per round
 * (default: all). CPU profiles skip the first round.
 * node bench/fleet/main.ts [--out FILE] (all goals, 10,000 nodes, about 15 minutes)
 * node bench/fleet/main.ts --nodes 1000 [--selected N] [--asked N] [--rounds 4] [--agents N] [--profile DIR]
 * node bench/fleet/main.ts --idle (only the hub at rest with 10,000 agents, about 8 minutes)
 * node bench/fleet/main.ts --planning [--nodes 10000] (only the choice of participants; needs no cluster)
 */
import { parseArgs } from 'node:util'
import { report } from '#build/report/rows.ts'
import { explore } from './explore.ts'
import { measureGoals, measureIdleGoal } from './goals.ts'
import { measurePlanning } from './planning.ts'

const { values } = parseArgs({
  options: {
    nodes: { type: 'string' },
    selected: { type: 'string' },
    asked: { type: 'string' },
    rounds: { type: 'string', default: '4' },
    agents: { type: 'string', default: '0' },
    profile: { type: 'string' },
    planning: { type: 'boolean' },
    idle: { type: 'boolean' },
    out: { type: 'string' },
  },
})

if (values.planning) report({ rows: [measurePlanning(Number(values.nodes ?? 10_000))] })
else if (values.idle) report({ rows: await measureIdleGoal() })
else if (values.nodes === undefined) report({ rows: await measureGoals() })
else {
  const nodes = Number(values.nodes)
  const selected = Number(values.selected ?? nodes)
  await explore({
    nodes,
    selected,
    asked: Number(values.asked ?? selected),
    rounds: Number(values.rounds),
    agents: Number(values.agents),
    profilesIn: values.profile,
  })
}
