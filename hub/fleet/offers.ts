// Sums up what a DeviceProfile's collectors offer to microcontrollers.
import type { OfferReport, OffersState } from '#federation/wire/generated/tributary.ts'

const MAX_LISTED = 50

export function summarizeOffers(
  nodes: readonly { node: string; offers: readonly OfferReport[] }[],
): OffersState {
  const all = nodes
    .toSorted((one, other) => (one.node < other.node ? -1 : 1))
    .flatMap(({ node, offers }) => offers.map((offer) => ({ node, ...offer })))
  const announced = Map.groupBy(
    all.filter(({ version }) => version > 0),
    ({ name, version }) => `${name} ${version}`,
  )
  const versions = [...announced.values()]
    .flatMap((same) =>
      same.slice(0, 1).map(({ name, version }) => ({ model: name, version, nodes: same.length })),
    )
    .sort((one, other) => one.model.localeCompare(other.model, 'en') || other.version - one.version)
  const problems = all
    .filter(({ problemReason }) => problemReason !== '')
    .map(({ node, name, problemReason, problemMessage }) => ({
      node,
      source: name,
      reason: problemReason,
      message: problemMessage,
    }))
  const isComplete = ({ offers }: (typeof nodes)[number]) =>
    offers.length > 0 && offers.every(({ version, problemReason }) => version > 0 && problemReason === '')
  return {
    versions: versions.slice(0, MAX_LISTED),
    problems: problems.slice(0, MAX_LISTED),
    complete: nodes.filter(isComplete).length,
  }
}
