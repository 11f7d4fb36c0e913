// The reasons of a DeviceProfile.
import { critical, info, warning } from './advice.ts'
import {
  COLLECTORS,
  COLLECTOR_LOGS,
  DESCRIBE_PROFILE,
  EDIT_OWN_PROFILE,
  LIST_NODES,
  WHY_MODEL,
} from './commands.ts'
import { HUB_ADVICE, hubRejected } from './hub.ts'
import { NAMESPACE_TERMINATING } from './namespace.ts'
import type { Rows } from './row.ts'

export const PROFILE = {
  NodesMatched: { conditions: { Ready: 'None' }, message: (count: number) => `${count} nodes match` },
  NoNodesMatched: {
    conditions: { Ready: 'Warning', Collecting: 'Warning', ModelsOffered: 'Warning', Reporting: 'Warning' },
    message: () => 'no node matches spec.nodeSelector',
    brief: 'no node matches spec.nodeSelector',
    advice: warning(
      'No node has the labels that DeviceProfile {name} selects.',
      "Label the nodes, or correct the profile's spec.nodeSelector.",
      LIST_NODES,
    ),
  },
  NamespaceTerminating: { conditions: { Ready: 'None' }, ...NAMESPACE_TERMINATING },
  SpecWarnings: {
    conditions: { Misconfigured: 'Warning' },
    brief: 'part of the spec cannot work as written',
    advice: warning(
      "The settings of a sensor, an actuator or a data set's report cannot work as written.",
      'Correct the fields that the message names.',
      EDIT_OWN_PROFILE,
    ),
    note: '`tributary check` prints the same warnings.',
  },
  UnprotectedReleases: {
    conditions: { OutsideGuarantee: 'Warning' },
    advice: info(
      'A data set has a privacy guarantee or budget, but collectors send out exact values about it, such as twins or counts of readings.',
      'The message names these values. If their recipients must not see them, remove the settings that send them (docs/concepts/threat-model.md).',
      DESCRIBE_PROFILE,
    ),
  },
  ModelNotFound: {
    conditions: { Collecting: 'Warning', ModelsOffered: 'Warning', Reporting: 'Warning' },
    message: (model: string, namespace: string, user?: string) =>
      `${user === undefined ? '' : `${user}: `}EdgeModel ${model} not found in namespace ${namespace}`,
    brief: 'an EdgeModel that it names is not found',
    advice: critical(
      'The profile names an EdgeModel that does not exist in this namespace.',
      'Create the EdgeModel, or correct its name in spec.actuators, spec.microcontrollers or the report field in spec.datasets.',
      'kubectl get em -n {namespace}',
    ),
  },
  ModelMismatch: {
    conditions: { Collecting: 'Warning', Reporting: 'Warning' },
    brief: 'the model does not fit',
    advice: {
      ...critical(
        'An actuator gets no predictions, because its model is untrained or does not fit the sensor.',
        "Train the model, or make spec.actuators and spec.sensors agree with the EdgeModel's spec.inputs and spec.outputs. To change spec.inputs or spec.outputs, create another EdgeModel.",
        EDIT_OWN_PROFILE,
      ),
      byCondition: {
        Reporting: warning(
          "Twins get no predictions, because the model is untrained or does not fit the sensor, or because a twin cannot hold the model's output.",
          "Follow the message, and compare spec.sensors with the EdgeModel's spec.inputs and spec.outputs. To change spec.inputs or spec.outputs, create another EdgeModel.",
          EDIT_OWN_PROFILE,
        ),
      },
    },
    note: 'The model may lack `inputs`, an anomaly threshold, or a class that the actuator names. It may also return a segmentation mask or too many values.',
  },
  CollectorsFailing: {
    conditions: { Collecting: 'Warning', ModelsOffered: 'Warning', Reporting: 'Warning' },
    advice: critical(
      'Collector pods are not running.',
      'Read their events.',
      `kubectl describe pods ${COLLECTORS}`,
    ),
    note: 'This reason also appears if the sensor configuration is too large.',
  },
  SiteCollectorsFailing: {
    conditions: { Collecting: 'Warning' },
    brief: "a site's collector is missing or has a problem",
    advice: warning(
      'Either a sensor or actuator at a site has a problem, or none of the selected sites has a profile with sensors. Only the site knows the details.',
      "Ask the site's owner to run tributary site status (docs/guides/plants.md).",
    ),
  },
  CollectorsStarting: {
    conditions: { Collecting: 'None', ModelsOffered: 'None', Reporting: 'None' },
    message: (progress: string, daemonSet: string) => `${progress}; see DaemonSet ${daemonSet}`,
    advice: info(
      'Some collectors have not connected to the hub yet.',
      "If this lasts, check their pods. Also check that their nodes can reach the chart's hub.address.",
      `kubectl get pods ${COLLECTORS} -o wide`,
    ),
  },
  SourceUnreachable: {
    conditions: { Collecting: 'Warning', ModelsOffered: 'Warning' },
    brief: 'cannot connect to the device or broker',
    advice: critical(
      'A broker, PLC or camera does not respond, or rejects the collector. The collector retries.',
      'Check the device, and its address and credentials in spec.sensors.',
      COLLECTOR_LOGS,
    ),
  },
  SecretNotFound: {
    conditions: { Collecting: 'Warning', ModelsOffered: 'Warning' },
    brief: 'its Secret is missing',
    advice: critical(
      "A connection's Secret is missing or empty.",
      'The message names a sensor or actuator. Create the Secret that its secretRef refers to. The collector resumes in a minute or two.',
      'kubectl get secrets -n {namespace}',
    ),
  },
  MessagesRefused: {
    conditions: { Collecting: 'Warning', Reporting: 'Warning' },
    advice: warning(
      "A collector refuses a sensor's messages: they cannot be parsed, or are too old.",
      "Follow the message, and compare the device's payload and clock with spec.sensors (docs/reference/payloads.md).",
      COLLECTOR_LOGS,
    ),
  },
  ReadingsDropped: {
    conditions: { Collecting: 'Warning' },
    advice: warning(
      "The collector drops many of a sensor's readings, or has to guess how to read them.",
      'Read the reasons in status.skipped and status.guessed, and look them up in docs/kinds/deviceprofile.md#dropped-readings.',
      DESCRIBE_PROFILE,
    ),
    note: 'The threshold is 10 % of the recent readings or values.',
  },
  ValuesUnavailable: {
    conditions: { Collecting: 'Warning' },
    advice: warning(
      'An OPC UA server has no good value for a property. The other properties are collected.',
      "Correct the property's node ID in spec.sensors, or check the PLC.",
      EDIT_OWN_PROFILE,
    ),
  },
  CameraFrozen: {
    conditions: { Collecting: 'Warning' },
    advice: critical(
      'A camera keeps sending the same image, so the collector does not use its frames to drive actuators.',
      'Restart the camera. If the scene is really still, raise frames.frozenAfterSeconds in spec.sensors.',
    ),
  },
  PayloadMismatch: {
    conditions: { Collecting: 'Warning' },
    advice: critical(
      "The OPC UA node that an actuator writes to is not writable, or does not accept the actuator's payload.",
      'Correct the payloads or the node ID in spec.actuators.',
      EDIT_OWN_PROFILE,
    ),
  },
  NoReadings: {
    conditions: { Collecting: 'Warning' },
    message: () => 'no device has sent readings recently',
    brief: 'no device sends readings',
    advice: warning(
      'No device has sent readings recently.',
      'Check that the devices are on, and that they use the topics in spec.sensors.',
      COLLECTOR_LOGS,
    ),
  },
  DiskFull: {
    conditions: { Collecting: 'Warning' },
    advice: critical(
      "A node's disk is full, so its readings are not stored.",
      'Free space on the node that the message names, or lower maximumSize in spec.sensors.',
    ),
  },
  StoreFailed: {
    conditions: { Collecting: 'Warning' },
    brief: 'cannot store readings',
    advice: critical(
      "Readings cannot be written to a node's disk.",
      'Check the disk and its permissions on the node that the message names.',
      COLLECTOR_LOGS,
    ),
  },
  StoreReplaced: {
    conditions: { Collecting: 'Warning' },
    brief: 'corrupt readings were set aside',
    advice: warning(
      "A sensor's database on a node was corrupt, and the collector started a new one.",
      'Check the disk and the power supply of the node that the message names.',
      COLLECTOR_LOGS,
    ),
    note: 'The corrupt file is quarantined.',
  },
  AgentUnreachable: {
    conditions: { Collecting: 'Warning', ModelsOffered: 'Warning', Reporting: 'Warning' },
    advice: critical(
      'A collector cannot use the model through the agent on its node.',
      "Check that EdgeModel {model} is served on the node. Also check the chart's agent.hostNetwork, agent.tokens and agent.tls.",
      WHY_MODEL,
    ),
    note: 'The agent is down, lacks the model, rejects the token, or has an untrusted certificate.',
  },
  HubRejected: hubRejected({ Collecting: 'Warning', ModelsOffered: 'None', Reporting: 'None' }),
  HubUnreachable: {
    conditions: { Collecting: 'None', ModelsOffered: 'None', Reporting: 'None' },
    advice: HUB_ADVICE.HubUnreachable,
    note: 'Collectors keep running.',
  },
  ReleaseTooOld: {
    conditions: { Collecting: 'Warning', Reporting: 'None' },
    brief: 'a collector runs a release that is too old',
    advice: warning(
      'A collector runs a release that the hub no longer supports. It keeps collecting and commanding, but reports no twins.',
      "Remove or update the tag in the chart's image.edgeAgent, and check that the node has the new image.",
      COLLECTOR_LOGS,
    ),
  },
  DownloadsNotAllowed: {
    conditions: { ModelsOffered: 'Warning' },
    brief: 'agent.tfliteDownloads lacks the model',
    advice: warning(
      'The agents do not provide the model to microcontrollers.',
      "Add the model to the chart's agent.tfliteDownloads.",
    ),
  },
  ModelNotServed: {
    conditions: { ModelsOffered: 'Warning', Reporting: 'Warning' },
    advice: {
      ...warning(
        "A node's agent has not loaded the model that microcontrollers should get.",
        "Check the EdgeModel's spec.serving.nodeSelector.",
        WHY_MODEL,
      ),
      byCondition: {
        Reporting: warning(
          'Twins get no predictions on nodes that do not serve their model.',
          "Make the EdgeModel's spec.serving.nodeSelector select all nodes of the profile.",
          'kubectl get em -n {namespace}',
        ),
      },
    },
  },
  NoTfliteForm: {
    conditions: { ModelsOffered: 'Warning' },
    advice: warning(
      'The served version has no .tflite form that microcontrollers can get.',
      'Publish a version from a .tflite source of at most 16 MiB.',
      WHY_MODEL,
    ),
  },
  PortUnavailable: {
    conditions: { ModelsOffered: 'Warning' },
    advice: warning(
      'A collector cannot open its port for microcontrollers.',
      'Change coapPort, httpPort or address in spec.microcontrollers.',
      EDIT_OWN_PROFILE,
    ),
    note: "The port is in use, or the configured address is not one of the node's addresses.",
  },
  TwinsDropped: {
    conditions: { Reporting: 'Warning' },
    advice: warning(
      'The hub drops updates of twins, so applications miss devices or see old predictions.',
      'Follow the message; status.twins.dropped has the counts.',
      DESCRIBE_PROFILE,
    ),
    note: 'This reason appears if an update in the last 10 minutes was invalid or exceeded a limit.',
  },
  NodesSilent: {
    conditions: { Reporting: 'Warning' },
    message: (progress: string) => `${progress}; their twins are stale or missing`,
    advice: warning(
      'Some nodes send no twins. Applications see the devices of these nodes as stale, or do not see them at all.',
      'Check power and network of the nodes that the message names. If a node is gone for good, delete it.',
      `kubectl get pods ${COLLECTORS} -o wide`,
    ),
  },
  NoPredictions: {
    conditions: { Reporting: 'Warning' },
    message: (datasets: string) => `no device of ${datasets} has a prediction`,
    advice: warning(
      'A data set should report predictions as twins, but has none, because no device has sent enough readings for one sample.',
      "Check that the devices send readings, and that the gaps between readings are no longer than the model's input window allows.",
      COLLECTOR_LOGS,
    ),
  },
  Reporting: {
    conditions: { Reporting: 'Normal' },
    message: () => 'the hub receives predictions from all nodes',
  },
  Collecting: { conditions: { Collecting: 'Normal' }, message: () => 'receiving readings from devices' },
  ModelsOffered: { conditions: { ModelsOffered: 'Normal' } },
} satisfies Rows
