import type { TypesWith, CampaignTypeName } from '#federation/campaign-types.ts'
import { memoize } from '#util/memoize.ts'
import { runGraphs } from './builtin.ts'
import type { NodeType, RunnerSettings, JobRunner } from './node-type.ts'
import { countStatistics } from './statistics.ts'
import { growTrees } from './trees.ts'

/** The user's code does not run in a training thread; container/ passes the jobs on to it. */
type ThreadTypeName = TypesWith<{ runsUserCode: false }>

const NODE_TYPES: Record<ThreadTypeName, NodeType> = {
  BuiltinTraining: runGraphs,
  TreeTraining: growTrees,
  Evaluation: runGraphs,
  Statistics: countStatistics,
}

/** Returns a function that finds the runner of a type. Types with the same module share a runner, and so its caches. */
export function openRunners(context: RunnerSettings): (type?: CampaignTypeName) => JobRunner {
  const open = memoize((type: NodeType) => type(context))
  return (type = 'BuiltinTraining') => (type in NODE_TYPES ? open(NODE_TYPES[type as ThreadTypeName]) : {})
}
