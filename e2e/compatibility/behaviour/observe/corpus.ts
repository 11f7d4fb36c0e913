// Runs the corpus against a release or the current code. Shared by the recorder and the test.
import { findStablePort } from '#federation/wire/testing/stable-port.ts'

import { Site } from '../../testing/site.ts'
import { COMMANDS } from '../corpus/commands.ts'
import { DATA_FILES } from '../corpus/data-files.ts'
import { MODELS } from '../corpus/models.ts'
import { REQUESTS } from '../corpus/requests.ts'
import type { Kind, Outcome, Outcomes } from '../outcome.ts'
import { observeCommand } from './commands.ts'
import { observeDataFile } from './data.ts'
import { observeEach } from './each.ts'
import { observeModel, observeTraining } from './models.ts'
import { observeRequest } from './requests.ts'

const TRAININGS = Object.fromEntries(
  Object.entries(MODELS).flatMap(([name, { training }]) => (training ? [[name, training]] : [])),
)

export const CORPUS = {
  models: MODELS,
  training: TRAININGS,
  requests: REQUESTS,
  data: DATA_FILES,
  commands: COMMANDS,
} satisfies Record<Kind, object>

/** Starts the hub and the agent lazily, at most once. */
export class Observer implements AsyncDisposable {
  readonly #sources: string
  #site: Site | undefined
  #serving: Promise<{ site: Site; sources: string; port: number; models: Outcomes }> | undefined

  constructor(sources: string) {
    this.#sources = sources
  }

  /** Runs the cases that have no outcome in `known`. Known models are served anyway, because new cases may use them. */
  async observe(kind: Kind, known: Outcomes = {}): Promise<Outcomes> {
    const sources = this.#sources
    const observeNew = async <Case>(
      cases: Readonly<Record<string, Case>>,
      observe: (testCase: Case, name: string) => Promise<Outcome>,
    ) => await observeEach(cases, async (testCase, name) => known[name] ?? (await observe(testCase, name)))
    if (kind === 'data')
      return await observeNew(DATA_FILES, async (testCase) => observeDataFile(sources, testCase))
    if (kind === 'commands')
      return await observeNew(COMMANDS, async (testCase) => observeCommand(sources, testCase))
    const serving = await (this.#serving ??= this.#serveModels())
    if (kind === 'models') return await observeNew(serving.models, (outcome) => Promise.resolve(outcome))
    if (kind === 'requests')
      return await observeNew(REQUESTS, async (testCase) => observeRequest(serving.port, testCase))
    return await observeNew(TRAININGS, async (testCase, name) => observeTraining(serving, testCase, name))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#site?.close()
  }

  async #serveModels() {
    const site = (this.#site = await Site.open())
    const installation = { site, sources: this.#sources, port: await findStablePort() }
    await site.startHub(this.#sources)
    await site.startAgent(this.#sources, installation.port)
    const models = await observeEach(MODELS, async (testCase, name) =>
      observeModel(installation, testCase, name),
    )
    return { ...installation, models }
  }
}
