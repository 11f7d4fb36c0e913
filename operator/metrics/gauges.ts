// Every metric that the operator derives from its caches. Labels hold object names and reasons, never a node.

/** Of one FederatedRound, EdgeModel, DeviceProfile or PrivacyBudget. Each also has the labels `namespace` and `name`. */
export const OBJECT_GAUGES = {
  tributary_campaign_info: {
    help: 'Always 1. The phase of a FederatedRound and the reason of its Ready condition.',
    labels: ['phase', 'reason', 'model'],
  },
  tributary_campaign_round: { help: 'Current or last round.', labels: [] },
  tributary_campaign_rounds: { help: 'Planned rounds.', labels: [] },
  tributary_campaign_updates: { help: 'Updates of the current round: received, wanted.', labels: ['state'] },
  tributary_campaign_problem_nodes: {
    help: 'Nodes in status.participants, which lists at most 50, for the three most frequent reasons.',
    labels: ['reason'],
  },
  tributary_campaign_excluded_nodes: {
    help: 'Nodes that are not asked, as in status.excluded.',
    labels: ['reason'],
  },
  tributary_campaign_next_start_timestamp_seconds: {
    help: 'When the next round can start. Present while the campaign waits for a window or a data allowance.',
    labels: [],
  },
  tributary_campaign_last_progress_timestamp_seconds: {
    help: 'When the last round completed, or the campaign last started, resumed or began to wait. Absent if it is suspended, waits for a window, allowance or charge, or has ended.',
    labels: [],
  },
  tributary_campaign_deadline_seconds: {
    help: 'The sum of spec.completion.deadlineSeconds and spec.evaluation.deadlineSeconds.',
    labels: [],
  },
  tributary_campaign_failure_timestamp_seconds: { help: 'When the campaign failed.', labels: ['reason'] },
  tributary_campaign_metric: { help: 'Metrics of the last completed round.', labels: ['metric'] },
  tributary_campaign_metric_noise: {
    help: "Standard deviation of a guarantee's noise in the metric of the last completed round.",
    labels: [],
  },
  tributary_campaign_metric_nodes: {
    help: 'Nodes behind the metrics of the last completed round, by state: covered, eligible. Absent if the metrics cover all.',
    labels: ['state'],
  },
  tributary_campaign_evaluator_metric: {
    help: "Metrics of the last completed round on the evaluators' data.",
    labels: ['metric'],
  },
  tributary_campaign_evaluators: {
    help: 'Evaluators of the last completed round, by state: scored, expected.',
    labels: ['state'],
  },
  tributary_model_info: {
    help: 'Always 1. The phase of an EdgeModel and the reason of its Ready condition.',
    labels: ['phase', 'reason'],
  },
  tributary_model_version: { help: 'Version by role: target, stable, candidate.', labels: ['role'] },
  tributary_model_agents: {
    help: 'Serving nodes by state: updated, behind, failing, unreachable.',
    labels: ['state'],
  },
  tributary_model_failing_agents: {
    help: 'Failing agents, for the three most frequent reasons.',
    labels: ['reason'],
  },
  tributary_rollout_step: { help: 'Current step of the rollout; 0 if none is running.', labels: [] },
  tributary_rollout_steps: { help: 'Steps of the running rollout; 0 if none is running.', labels: [] },
  tributary_rollout_paused: { help: '1 if spec.rollout.paused is true.', labels: [] },
  tributary_rollout_blocked: {
    help: '1 while the rollout cannot continue, or agents fail. Absent while it is paused or waits for a window.',
    labels: ['reason'],
  },
  tributary_rollout_rollback_timestamp_seconds: {
    help: 'When this process last saw the hub reject a version. Aborts and rejections by users do not count.',
    labels: ['version', 'reason', 'gate'],
  },
  tributary_gate_info: { help: 'Always 1. The verdict of a gate.', labels: ['gate', 'verdict'] },
  tributary_gate_value: { help: 'Measured value of a gate, as in status.rollout.gates.', labels: ['gate'] },
  tributary_gate_samples: { help: 'Requests or samples that a gate has counted.', labels: ['gate'] },
  tributary_profile_info: {
    help: 'Always 1. The reason of the Collecting condition of a DeviceProfile, or else of Ready.',
    labels: ['reason'],
  },
  tributary_profile_nodes: { help: 'Nodes of the profile: matched, ready.', labels: ['state'] },
  tributary_profile_collectors: { help: 'Collectors: expected, connected, failing.', labels: ['state'] },
  tributary_profile_devices: { help: 'Devices that recently sent readings.', labels: [] },
  tributary_profile_dropped_readings: {
    help: 'Readings that the connected collectors have lost since each of them started.',
    labels: [],
  },
  tributary_actuator_fail_safe_devices: { help: 'Devices in fail-safe.', labels: ['actuator'] },
  tributary_budget_epsilon: {
    help: 'Epsilon of a PrivacyBudget: spent, reserved (which includes spent), limit.',
    labels: ['state'],
  },
} as const

/** Of the installation. */
export const FLEET_GAUGES = {
  tributary_objects: {
    help: 'Objects by kind and phase, including omitted ones.',
    labels: ['kind', 'phase'],
  },
  tributary_objects_omitted: {
    help: 'Objects without metrics because of the limit. Present while this process leads and has listed all objects.',
    labels: ['kind'],
  },
  tributary_hub_pod_problem: { help: "1 while the hub's pod is not running.", labels: ['reason'] },
  tributary_hub_data_lost_timestamp_seconds: {
    help: 'When this process last saw an object with the reason HubDataLost.',
    labels: ['kind'],
  },
} as const

type Gauges = Readonly<Record<string, { readonly labels: readonly string[] }>>

type SampleOf<G extends Gauges> = {
  [Name in keyof G]: readonly [
    name: Name,
    /** Undefined omits the sample. */
    value: number | undefined,
    labels?: Readonly<Record<G[Name]['labels'][number], string>>,
  ]
}[keyof G]

export type ObjectSample = SampleOf<typeof OBJECT_GAUGES>
export type FleetSample = SampleOf<typeof FLEET_GAUGES>
