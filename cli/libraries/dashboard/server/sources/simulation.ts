// A simulation as a source. It runs one campaign after another, each from the same virtual start time, and has no
// agents, collectors or versions.
import type { CampaignSource } from '#insights/campaign-source.ts'
import { diagnose } from '#insights/diagnosis/diagnose.ts'
import type { Campaign, Model, Profile } from '#insights/snapshot.ts'
import { getErrorMessage } from '#util/errors.ts'
import type { Event } from '#operator/kube/resources.ts'
import type { Detail, Notice } from '../../api.ts'
import { RequestError } from '../failure.ts'
import type { DetailRequest, FindVerdict, Fleet, Source } from '../source.ts'
import { listEventRows } from './events.ts'

const NO_ROLLOUTS = 'A simulation publishes no versions and runs no agents or collectors.'

const NOTICE: Notice = {
  id: 'simulation',
  type: 'Info',
  message: `Times are virtual. Curves show the nodes' own evaluation. ${NO_ROLLOUTS}`,
}

export interface SimulatedCampaign extends CampaignSource {
  readonly campaign: Campaign
  readonly now: () => number
  readonly listEvents: () => Event[]
  readonly listNodes: (parameters: Record<string, string>) => unknown
}

export interface SimulatedFolder {
  readonly title: string
  readonly rounds: readonly Campaign[]
  readonly models: readonly Model[]
  readonly profiles: readonly Profile[]
  readonly findVerdict?: FindVerdict
}

export class SimulationSource implements Source {
  readonly #folder: SimulatedFolder
  /** The campaigns that have started, by name. */
  readonly #started = new Map<string, SimulatedCampaign>()

  constructor(folder: SimulatedFolder) {
    this.#folder = folder
  }

  update(state: SimulatedCampaign): void {
    this.#started.set(state.campaign.metadata.name, state)
  }

  describe(): ReturnType<Source['describe']> {
    // Each campaign restarts the virtual clock. Use the maximum, so that no event has a future timestamp.
    const times = [...this.#started.values()].map(({ now }) => now())
    const virtualNow = times.length > 0 ? Math.max(...times) : undefined
    return { mode: 'simulation', title: this.#folder.title, notices: [NOTICE], virtualNow }
  }

  read(): Fleet {
    const { rounds, models, profiles, findVerdict } = this.#folder
    const started = [...this.#started.values()]
    return {
      campaigns: rounds.map((waiting) => {
        const { campaign = waiting, record } = this.#started.get(waiting.metadata.name) ?? {}
        return { campaign, record, verdict: findVerdict?.({ campaign, record }) }
      }),
      // No operator gives them a status.
      models: models.map((model) => ({ ...model, status: { phase: 'Simulated' } })),
      profiles,
      budgets: [],
      isLoadingRecords: false,
      diagnose: () =>
        started.flatMap(({ campaign, now }) =>
          diagnose({ now: now(), campaigns: [campaign], models: [], profiles: [], isLocal: true }),
        ),
      listEvents: (uid) => started.flatMap(({ listEvents }) => listEventRows(listEvents(), uid)),
    }
  }

  readDetail(request: DetailRequest): Promise<Detail<unknown>> {
    return Promise.resolve(this.#listNodes(request))
  }

  explainReadOnly(): Promise<string> {
    return Promise.resolve(NO_ROLLOUTS)
  }

  act(): Promise<never> {
    return Promise.reject(new RequestError('Forbidden', NO_ROLLOUTS))
  }

  #listNodes({ plural, name, query }: DetailRequest): Detail<unknown> {
    if (plural !== 'federatedrounds') return { unavailable: NO_ROLLOUTS }
    const state = this.#started.get(name)
    if (!state) return { unavailable: 'The campaign has not started; they are simulated one after another.' }
    const parameters = Object.entries(query).map(([key, value]) => [key, String(value)] as const)
    try {
      return { data: state.listNodes(Object.fromEntries(parameters)) }
    } catch (error) {
      return { unavailable: getErrorMessage(error) }
    }
  }
}
