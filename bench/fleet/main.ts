/*
 * Thousands of nodes on one machine: what do they cost the operator and the hub?
 *
 *   node bench/fleet/main.ts [--out FILE]        everything that has a goal, 10,000 nodes, a quarter of an hour
 *   node bench/fleet/main.ts --nodes 1000 [--selected N] [--asked N] [--rounds 4] [--agents N] [--profile FOLDER]
 *
 * Of the nodes, `selected` may train, and `asked` of these are drawn for each round: all unless told. Processor profiles
 * of operator and hub are of all rounds after the first.
 */
import { parseArgs } from 'node:util'
import { report } from '../rows.ts'
import { explore } from './explore.ts'
import { measureGoals } from './goals.ts'

const { values } = parseArgs({
  options: {
    nodes: { type: 'string' },
    selected: { type: 'string' },
    asked: { type: 'string' },
    rounds: { type: 'string', default: '4' },
    agents: { type: 'string', default: '0' },
    profile: { type: 'string' },
    out: { type: 'string' },
  },
})

if (values.nodes === undefined) report({ rows: await measureGoals() })
else {
  const nodes = Number(values.nodes)
  const selected = Number(values.selected ?? nodes)
  await explore({
    ...{ nodes, selected, asked: Number(values.asked ?? selected), rounds: Number(values.rounds) },
    ...{ agents: Number(values.agents), profilesIn: values.profile },
  })
}
