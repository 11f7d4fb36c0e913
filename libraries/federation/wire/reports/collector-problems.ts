// The reasons that a collector reports. The DeviceProfile's conditions show them, and crds/ documents them.

/** For sensors and actuators. */
export const PROBLEMS = [
  // The broker, PLC or camera does not respond, or rejects the collector.
  'SourceUnreachable',
  // The Secret's directory has no files.
  'SecretNotFound',
  // Messages are invalid: they are too large, or lack a device name or a number.
  'MessagesRefused',
  // A high share of the readings is late or invalid.
  'ReadingsDropped',
  // A configured node is missing from the OPC UA server, or has only bad values.
  'ValuesUnavailable',
  // A camera keeps repeating one image.
  'CameraFrozen',
  // An actuator's payload does not fit the type of its OPC UA node.
  'PayloadMismatch',
  'DiskFull',
  // Writes fail for another reason, such as a read-only directory.
  'StoreFailed',
  // The database was corrupt and has been quarantined.
  'StoreReplaced',
  // The node's agent does not respond, has not loaded the model, rejects the token, or has an untrusted certificate.
  'AgentUnreachable',
  // The agent rejects the inference request.
  'ModelMismatch',
  // The hub adds this one; see federation/releases.ts.
  'ReleaseTooOld',
] as const

/** For the models that a collector offers to microcontrollers. */
export const OFFER_PROBLEMS = [
  'AgentUnreachable',
  'DownloadsNotAllowed',
  'ModelNotServed',
  'NoTfliteForm',
  'PortUnavailable',
  'SecretNotFound',
  'SourceUnreachable',
] as const
