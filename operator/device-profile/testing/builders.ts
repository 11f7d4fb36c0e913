// Test builders for a DeviceProfile with a sensor and an actuator, and for the observed state of its collectors.
import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { profileWithSensor, minimalModel } from '#crds/testing/manifests.ts'
import { CollectionState } from '#federation/wire/generated/tributary.ts'
import { CollectorSettings } from '#operator/pods/collector-settings.ts'
import type { DeviceProfile } from '#operator/runtime/types.ts'
import { aProfile } from '#operator/testing/builders.ts'
import type { CollectorPodSettings } from '../daemon-set.ts'
import type { CollectionView } from '../observe.ts'

export function aSensorProfile(
  spec: Record<string, unknown> = {},
  changes: Partial<DeviceProfile> = {},
): DeviceProfile {
  return { ...aProfile(), spec: DeviceProfileSpec.parse(profileWithSensor(spec).spec), ...changes }
}

export const settings: CollectorPodSettings = {
  pods: {
    image: 'tributary/edge-agent:test',
    imagePullPolicy: 'Never',
    hubAddress: '192.0.2.1:30843',
    hubCertificateAuthority: 'PEM',
  },
  collector: CollectorSettings.parse({}),
  agentPort: 8000,
}

export const aModelSpec = (...columns: string[]): EdgeModelSpec =>
  EdgeModelSpec.parse(
    minimalModel({
      inputs: [{ columns: columns.map((name) => ({ name })), window: { rows: 10, order: 'RowsFirst' } }],
    }).spec,
  )

/** The default is one healthy collector. */
export function aCollection(
  reported: Partial<CollectionState> = {},
  changes: Partial<CollectionView> = {},
): CollectionView {
  return {
    settings,
    models: new Map([['traffic', aModelSpec('speed', 'service')]]),
    daemonSet: undefined,
    pods: [],
    hub: { kind: 'known', state: CollectionState.fromPartial({ collectors: 1, devices: 3, ...reported }) },
    ...changes,
  }
}
