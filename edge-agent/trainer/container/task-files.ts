// Puts a task's inputs into the shared directory, and removes the files of earlier tasks.
import { open } from 'node:fs/promises'
import { basename } from 'node:path'

import { VerifiedFiles } from '#federation/wire/verified-files.ts'
import { computeDigest, digestHex } from '#util/digest.ts'

import type { GlobalModel } from './global-model.ts'
import { copyFile } from './local-state.ts'
import type { SharedFolder } from './shared-folder.ts'

/** Paths of verified files, whose names contain their digests. */
interface Sources {
  readonly parameters: string
  readonly state: string | undefined
}

export function hashInputs(inputs: unknown): string {
  return digestHex(computeDigest(Buffer.from(JSON.stringify(inputs)))).slice(0, 16)
}

export function nameOutputs(id: string): { output: string; outputState: string } {
  return { output: `tributary-${id}.safetensors`, outputState: `tributary-${id}.state` }
}

export class TaskFiles {
  readonly #folder: SharedFolder
  /** A round trains from the parameters that were just evaluated, so their file is often there already. */
  #written = new VerifiedFiles()

  constructor(folder: SharedFolder) {
    this.#folder = folder
  }

  /**
   * Returns the names of the input files.
   * @param takenId the task that the trainer may be working on. Its output is kept, because it may be resumed.
   */
  async prepare(model: GlobalModel, sources: Sources, takenId: string | undefined): Promise<Sources> {
    const parameters = `tributary-global-${hashInputs(basename(sources.parameters))}.safetensors`
    const state = sources.state && `tributary-local-${hashInputs(basename(sources.state))}.state`
    for (const name of await this.#folder.list()) {
      const isInUse = takenId !== undefined && name.startsWith(`tributary-${takenId}.`)
      if (!isInUse && name !== parameters && name !== state) await this.#folder.remove(name)
    }
    const path = this.#folder.locate(parameters)
    if (!(await this.#written.has(path))) {
      await this.#folder.write(parameters, async (file) => await model.writeTo(file))
      this.#written = new VerifiedFiles()
      await this.#written.add(path)
    }
    if (state !== undefined && sources.state !== undefined) await this.#copyState(sources.state, state)
    return { parameters, state }
  }

  async #copyState(path: string, name: string): Promise<void> {
    await using source = await open(path)
    const { size } = await source.stat()
    await this.#folder.write(name, async (file) => await copyFile(source, file, size))
  }
}
