// FederatedRounds with an invalid spec.hierarchy or spec.lateUpdates.
import { minimalRound, type Manifest, type InvalidManifest } from './manifests.ts'

const hierarchy = (fields: Record<string, unknown>, spec: Record<string, unknown> = {}): Manifest =>
  minimalRound({ hierarchy: { type: 'Zones', zones: fields }, ...spec })

export const lateUpdates: InvalidManifest[] = [
  {
    name: 'an unknown lateUpdates policy',
    manifest: minimalRound({ lateUpdates: 'Keep' }),
    says: ['spec.lateUpdates', '"Keep"', 'supported values: "Drop", "Carry", "Discount"'],
  },
  ...['Carry', 'Discount'].map((lateUpdates) => ({
    name: `lateUpdates ${lateUpdates} with a strategy that keeps per-node state`,
    manifest: minimalRound({ lateUpdates, aggregation: { strategy: { type: 'Scaffold' } } }),
    says: ['spec.lateUpdates', '"Scaffold"', 'lateUpdates Drop only', 'support FedAvg, FedAvgM'],
  })),
]

export const zones: InvalidManifest[] = [
  {
    name: 'an unknown hierarchy type',
    manifest: minimalRound({ hierarchy: { type: 'Ring' } }),
    says: ['spec.hierarchy.type', '"Ring"', 'supported values: "Flat", "Zones"'],
  },
  {
    name: 'zone settings in a flat campaign',
    manifest: minimalRound({ hierarchy: { zones: {} } }),
    says: ['spec.hierarchy.zones', '"Flat"', 'zones requires type Zones'],
  },
  {
    name: 'zones with a strategy that needs individual updates',
    manifest: hierarchy({}, { aggregation: { strategy: { type: 'Median' } } }),
    says: ['spec.hierarchy.type', '"Median"', 'supports FedAvg, FedAvgM'],
  },
  {
    name: 'FedBuff in zones',
    manifest: hierarchy({}, { aggregation: { strategy: { type: 'FedBuff', fedBuff: { bufferSize: 2 } } } }),
    says: ['spec.hierarchy.type', '"FedBuff"', 'supports FedAvg, FedAvgM'],
  },
  {
    name: 'a zone deadline equal to the round deadline',
    manifest: hierarchy({ deadlineSeconds: 300 }, { completion: { deadlineSeconds: 300 } }),
    says: ['spec.hierarchy.zones.deadlineSeconds', 'less than completion.deadlineSeconds'],
  },
  {
    name: 'an invalid zone label key',
    manifest: hierarchy({ nodeLabel: 'the zone' }),
    says: ['spec.hierarchy.zones.nodeLabel', '"the zone"', 'a label key such as site or example.com/site'],
  },
  {
    name: 'a zone quorum above 100%',
    manifest: hierarchy({ minUpdates: '101%' }),
    says: ['spec.hierarchy.zones.minUpdates', '"101%"', 'a percentage from 1% to 100%'],
  },
  {
    name: 'a zone quorum of 0',
    manifest: hierarchy({ minUpdates: 0 }),
    says: ['spec.hierarchy.zones.minUpdates', '"0"', 'a number from 1 to 10000'],
  },
  {
    name: 'a privileged controller port',
    manifest: hierarchy({ controller: { port: 443 } }),
    says: ['spec.hierarchy.zones.controller.port', '443', 'greater than or equal to 1024'],
  },
  {
    name: 'an unknown whenLost policy',
    manifest: hierarchy({ controller: { whenLost: 'Wait' } }),
    says: ['spec.hierarchy.zones.controller.whenLost', '"Wait"', 'supported values: "Replace", "UseHub"'],
  },
]
