// Fake agents on six nodes for rollout tests against a real hub.
import { RELEASE } from '#federation/releases.ts'
import { verifyManifest } from '#federation/artifact/manifest.ts'
import type { DesiredModel, ModelPlan } from '#federation/wire/generated/tributary.ts'
import { agentToken } from '../../testing/fakes.ts'
import { modelPlan, type Scenario } from '../../testing/scenario.ts'

export const NODES = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6']

export function planWith(rollout: object): ModelPlan {
  const plan = { rollout: JSON.stringify(rollout), steps: [], heldNodes: [] }
  return modelPlan({ servingNodes: NODES, rollout: plan })
}

/** A fake agent that loads the desired version. It downgrades only if the lower version was signed later. */
export class Agent {
  readonly node: string
  version = 0
  readonly #scenario: Scenario
  readonly #connection: ReturnType<Scenario['follow']>
  #createdMs = 0
  #digest = ''
  readonly #bad: (version: number) => number

  /** `bad` returns how many of the agent's 500 predictions are bad for a version. */
  constructor(scenario: Scenario, node: string, bad: (version: number) => number = () => 0) {
    this.#scenario = scenario
    this.node = node
    this.#bad = bad
    this.#connection = scenario.follow(node, [])
    this.#connection.stream.on('data', ({ models }: { models: DesiredModel[] }) => {
      this.#install(models[0]).catch(() => undefined)
    })
  }

  disconnect(): void {
    this.#connection.stream.cancel()
  }

  async #install(desired: DesiredModel | undefined): Promise<void> {
    if (!desired?.manifest) return
    const envelope = await this.#scenario.blob(desired.manifest.digest, agentToken(this.node))
    const manifest = verifyManifest(envelope.body, [this.#scenario.test.verificationKey])
    const createdMs = Date.parse(manifest.created)
    const isRejected = manifest.version < this.version && createdMs <= this.#createdMs
    if (!isRejected)
      [this.version, this.#createdMs, this.#digest] = [manifest.version, createdMs, manifest.model.digest]
    this.#report(isRejected ? manifest.version : 0)
  }

  #report(refused: number): void {
    const counts = [{ version: this.version, metric: 'errorRate', bad: this.#bad(this.version), total: 500 }]
    const details = { counts, heldSinceUnixMs: 0, preparedVersion: 0, floorUnixMs: this.#createdMs }
    const failure = {
      failureReason: refused > 0 ? 'VersionRollback' : '',
      failureMessage: '',
      failedVersion: refused,
    }
    const loaded = { namespace: 'city', name: 'traffic', version: this.version, digest: this.#digest }
    this.#connection.stream.write({ softwareVersion: RELEASE, models: [{ ...loaded, ...failure, details }] })
  }
}
