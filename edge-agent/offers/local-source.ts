// Reads offers from an agent in the same process.
import { qualifiedName } from '#federation/model-name.ts'

import type { ActiveModel, Catalog } from '../model-server/install/catalog.ts'
import { NoTfliteError, type TfliteFiles } from '../model-server/store/tflite-files.ts'
import type { ModelName } from '../model-server/store/verify.ts'
import { OfferError, type OfferSource } from './offer.ts'

export function createLocalSource(catalog: Pick<Catalog, 'find'>, files: TfliteFiles): OfferSource {
  const read = async (model: ModelName, from: (active: ActiveModel) => Promise<Uint8Array>) => {
    const lookup = catalog.find(qualifiedName(model))
    if (lookup.kind !== 'found') throw new OfferError('ModelNotServed', lookup.message)
    return await from(lookup.serving).catch((error: unknown) => {
      throw error instanceof NoTfliteError ? new OfferError('NoTfliteForm', error.message) : error
    })
  }
  return {
    readManifest: async (model) =>
      await read(model, async ({ manifest }) => await files.readManifest(manifest)),
    readFile: async (model) => await read(model, async ({ manifest }) => await files.readFile(manifest)),
  }
}
