// Decides whether the configs of one dry run are those that the ServerApp would send in any run.
import { formatList } from '#util/text/shorten.ts'
import { type DryRunReport, refuse } from './dry-run.ts'

type Configs = Pick<DryRunReport, 'configs'>

/**
 * Throws if the runs with opposite metrics disagree. A value that is drawn once for a run, such as a time stamp, only
 * gets a warning. `repeat` does the first run again, to tell it from one that follows the metrics.
 */
export async function compareConfigs(
  first: Configs,
  contrary: Configs,
  repeat: () => Promise<Configs>,
): Promise<string[]> {
  if (first.configs.length !== contrary.configs.length)
    throw refuse(
      `runs ${first.configs.length} or ${contrary.configs.length} rounds, depending on the metrics; remove its early stopping, and set spec.until instead`,
    )
  const differing = listDiffering(first, contrary)
  if (differing.length === 0) return []
  const drawnOnce = listDiffering(first, await repeat()).filter(
    (key) => isText(first, key) || (isConstant(first, key) && isConstant(contrary, key)),
  )
  const dependent = differing.find((key) => !drawnOnce.includes(key))
  if (dependent !== undefined)
    throw refuse(
      `sends a config that depends on the metrics, the updates, the number of nodes or chance (${dependent}), so it cannot be recorded; compute the value from the round alone`,
    )
  return drawnOnce.map(
    (key) =>
      `the config differs in each run, but the nodes get the recorded ${key}, such as ${first.configs[0]?.[key]}`,
  )
}

export function describeConfigs(run: Configs): string {
  const keys = listKeys(run).map((key) => (isConstant(run, key) ? key : `${key} (by round)`))
  return formatList(keys, 8) || 'empty'
}

const listKeys = ({ configs }: Configs): string[] => [...new Set(configs.flatMap(Object.keys))]

const isConstant = ({ configs }: Configs, key: string): boolean =>
  configs.every((config) => config[key] === configs[0]?.[key])

/** Such as a path with a time stamp and the round. */
const isText = ({ configs }: Configs, key: string): boolean =>
  configs.every((config) => config[key]?.startsWith('"') === true)

function listDiffering(one: Configs, other: Configs): string[] {
  return [...new Set([one, other].flatMap(listKeys))].filter((key) =>
    one.configs.some((config, index) => config[key] !== other.configs[index]?.[key]),
  )
}
