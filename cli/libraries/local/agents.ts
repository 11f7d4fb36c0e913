// Creates the agents' pods of a local run, in place of the chart's DaemonSets.
import { resolve } from 'node:path'
import { pods, type Node } from '#operator/kube/resources.ts'
import type { Logger } from '#operator/kube/types.ts'
import { buildAgentPod } from './agent-pod.ts'
import type { ControlPlane } from './control-plane.ts'
import type { CampaignFolder } from './folder/campaign-folder.ts'
import { DATA_DIR } from './folder/manifests.ts'
import { isServedBy } from './folder/nodes.ts'
import { findFreePorts } from './free-ports.ts'

type Manifests = Pick<CampaignFolder, 'rounds' | 'models'>

/** Only agents report the charge. */
const needsCharge = ({ rounds }: Manifests): boolean =>
  rounds.some(({ spec }) => spec.participants.minCharge !== undefined)

/**
 * Whether agents have work before a campaign completes. A staged rollout starts from the version that they serve,
 * retraining follows their reports, and they receive personal models while the campaign runs.
 */
export function needsAgentsEarly(folder: Manifests): boolean {
  return (
    folder.rounds.length === 0 ||
    needsCharge(folder) ||
    folder.rounds.some(({ spec }) => spec.personalization !== undefined) ||
    folder.models.some(({ spec }) => spec.rollout !== undefined || spec.retraining !== undefined)
  )
}

export class LocalAgents {
  /** By node. Empty until the agents start. */
  readonly ports = new Map<string, number>()
  readonly #folder: CampaignFolder
  readonly #plane: ControlPlane
  readonly #collectorNodes: ReadonlySet<string> | undefined

  constructor(folder: CampaignFolder, plane: ControlPlane, collectorNodes?: ReadonlySet<string>) {
    this.#folder = folder
    this.#plane = plane
    this.#collectorNodes = collectorNodes
  }

  async start(): Promise<void> {
    const folder = this.#folder
    const { client, agents: settings } = this.#plane
    const withAgent = folder.nodes.filter(
      (node) => needsCharge(folder) || this.#isServing(node) || this.#collectorNodes?.has(node.metadata.name),
    )
    // A port that was found earlier may have been taken since.
    const free = await findFreePorts(withAgent.length)
    for (const [index, { metadata }] of withAgent.entries()) this.ports.set(metadata.name, free[index] ?? 0)
    for (const [node, port] of this.ports) {
      const powerSupplyDir = resolve(folder.path, DATA_DIR, node, 'power_supply')
      await client.create(pods, buildAgentPod({ node, port, powerSupplyDir }, settings))
    }
  }

  /** An agent that starts earlier downloads, tests and loads the untrained model, which nobody queries. */
  startAfterCampaign(log: Logger): void {
    const unsubscribe = this.#plane.caches.campaigns.subscribe(({ object }) => {
      if (object.status?.phase !== 'Completed') return
      unsubscribe()
      this.start().catch((error: unknown) =>
        log.error({ error: String(error) }, 'failed to start the agents'),
      )
    })
  }

  /** Returns the base URL of the agent of each node that serves a model, by node name. */
  listAddresses(isOn: (node: string) => boolean): Map<string, string> {
    const names = this.#folder.nodes
      .filter((node) => this.#isServing(node))
      .map(({ metadata }) => metadata.name)
    return new Map(names.filter(isOn).map((name) => [name, `http://127.0.0.1:${this.ports.get(name) ?? 0}`]))
  }

  #isServing(node: Node): boolean {
    return this.#folder.models.some((model) => isServedBy(model, node))
  }
}
