// The metrics of a DeviceProfile, its collectors and its actuators. Pure.
import { findCondition } from '#crds/common/find-condition.ts'
import type { DeviceProfileResource } from '../runtime/custom-resources.ts'
import type { ObjectSample } from './gauges.ts'
import { getReadyReason } from './labels.ts'
import type { Priority } from './select.ts'

export function listProfileSamples(profile: DeviceProfileResource): ObjectSample[] {
  const { status = {} } = profile
  const reason = findCondition(profile, 'Collecting')?.reason ?? getReadyReason(profile)
  return [
    ['tributary_profile_info', 1, { reason }],
    ['tributary_profile_nodes', status.matchedNodes, { state: 'matched' }],
    ['tributary_profile_nodes', status.readyNodes, { state: 'ready' }],
    ['tributary_profile_collectors', status.expectedCollectors, { state: 'expected' }],
    ['tributary_profile_collectors', status.collectors, { state: 'connected' }],
    ['tributary_profile_collectors', status.failingCollectors, { state: 'failing' }],
    ['tributary_profile_devices', status.devices],
    ['tributary_profile_dropped_readings', status.droppedReadings],
    ...(status.actuators ?? []).map(({ name, failSafeDevices }): ObjectSample => [
      'tributary_actuator_fail_safe_devices',
      failSafeDevices,
      { actuator: name },
    ]),
  ]
}

export function getProfilePriority(profile: DeviceProfileResource): Priority {
  const collecting = findCondition(profile, 'Collecting')
  if (!collecting) return 'idle'
  return collecting.status !== 'True' || profile.status?.failSafeDevices ? 'problem' : 'active'
}
