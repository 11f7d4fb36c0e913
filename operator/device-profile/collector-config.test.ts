// Checks that the collector's schema parses the configuration that the operator writes.
import { describe, expect, it } from 'vitest'
import { CollectionConfiguration } from '#edge-agent/collector/configuration.ts'
import { findConfigError } from '#collection/collector-config.ts'
import { toModelFacts } from '#collection/describe-model.ts'
import { buildNodeConfig } from './agent-access.ts'
import { profileWithSensor } from '#crds/testing/manifests.ts'
import { findClassProblem } from '#collection/model-fit.ts'
import { aSensorProfile, aModelSpec } from './testing/builders.ts'

const models = new Map([['traffic', aModelSpec('speed', 'service')]])

const parseConfig = (spec: Record<string, unknown> = {}, known = models): CollectionConfiguration =>
  CollectionConfiguration.parse(JSON.parse(buildNodeConfig(aSensorProfile(spec), known)))

describe('collector configuration', () => {
  it("includes each sensor's address, properties and retention", () => {
    expect(parseConfig().sensors).toMatchObject([
      {
        name: 'segments',
        mqtt: { address: 'mqtts://10.0.0.5:8883', topic: 'traffic/{device}/minute', secret: 'broker' },
        stepSeconds: 60,
        properties: [{ name: 'speed', maximum: 1, scale: 1 }, { name: 'service' }],
        retentionSeconds: 2_592_000,
        maximumBytes: 2 ** 30,
      },
    ])
  })

  it("includes each actuator's model input and switching rules", () => {
    expect(parseConfig().actuators).toEqual([
      {
        name: 'signals',
        mqtt: { address: 'mqtts://10.0.0.5:8883', topic: 'signals/{device}/plan', secret: 'broker' },
        model: 'city.traffic',
        sensor: 'segments',
        input: { columns: ['speed', 'service'], rows: 10, maximumGapSeconds: 60 },
        on: { level: 2, payload: 'relief' },
        off: { level: 2, payload: 'normal' },
        holdSeconds: 60,
        repeatSeconds: 30,
        failSafe: { afterSeconds: 180, payload: 'normal' },
      },
    ])
  })

  it('includes the set point and repeat interval', () => {
    const [actuator] = profileWithSensor().spec['actuators'] as object[]
    const fields = { setPoint: { maximum: 30 }, repeatSeconds: 0 }
    const noSwitch = { switchOn: undefined, switchOff: undefined, holdSeconds: undefined }
    expect(parseConfig({ actuators: [{ ...actuator, ...noSwitch, ...fields }] }).actuators).toMatchObject([
      fields,
    ])
  })

  it('includes only the model name if the model does not exist yet', () => {
    const [actuator] = parseConfig({}, new Map()).actuators
    expect([actuator?.model, actuator?.input]).toEqual(['city.traffic', undefined])
  })

  it('includes the OPC UA connections of sensors and actuators', () => {
    const opcua = { address: 'opc.tcp://10.0.0.9:4840/plant' }
    const sensors = [{ name: 'segments', opcua, properties: [{ name: 'speed', field: 'ns=2;s=Speed' }] }]
    const [actuator] = profileWithSensor().spec['actuators'] as object[]
    const target = { opcua: { ...opcua, nodeId: 'ns=2;s=Valve' }, mqtt: undefined }
    const { sensors: parsedSensors, actuators } = parseConfig({
      sensors,
      actuators: [{ ...actuator, ...target }],
    })
    expect(parsedSensors[0]?.opcua).toEqual({ ...opcua, security: 'SignAndEncrypt' })
    expect(actuators[0]?.opcua).toEqual({ ...opcua, security: 'SignAndEncrypt', nodeId: 'ns=2;s=Valve' })
  })
})

it.each([
  { names: ['speed', 'service'], trouble: undefined },
  {
    names: ['speed', 'Speed'],
    trouble: expect.stringContaining('speed and Speed differ only in case') as unknown,
  },
])('checks that property names differ by more than case: $names', ({ names, trouble }) => {
  const mqtt = { address: 'mqtt://127.0.0.1', topic: 'traffic/{device}' }
  const profile = aSensorProfile({
    sensors: [{ name: 'segments', mqtt, properties: names.map((name) => ({ name })) }],
  })
  expect(findConfigError(profile, buildNodeConfig(profile, models))).toEqual(trouble)
})

describe('an actuator that switches on classes', () => {
  const [actuator] = profileWithSensor().spec['actuators'] as object[]
  const switches = {
    switchOn: { class: 'anomaly', payload: 'stop' },
    switchOff: { class: 'normal', payload: 'run' },
  }
  const spec = { actuators: [{ ...actuator, ...switches }] }
  const withOutput = (output: object) => ({ ...aModelSpec('speed', 'service'), outputs: [output] })

  it.each([
    { output: { reconstruct: true }, kind: 'Anomaly' },
    { output: { classes: ['normal', 'anomaly'], ahead: 1, steps: 2 }, kind: 'Forecast' },
    { output: { classes: ['normal', 'anomaly'] }, kind: undefined },
  ])('is configured for the output $output', ({ output, kind }) => {
    const [config] = parseConfig(spec, new Map([['traffic', withOutput(output)]])).actuators
    expect(config).toMatchObject({ input: {}, on: switches.switchOn, off: switches.switchOff })
    expect(config?.output).toBe(kind)
  })

  it.each([
    {
      output: { classes: ['ok', 'anomaly'] },
      says: 'switchOff.class is "normal", but EdgeModel traffic has the classes ok, anomaly',
    },
    { output: {}, says: 'switchOn.class is "anomaly", but EdgeModel traffic has no classes' },
  ])('makes no predictions if $says', ({ output, says }) => {
    const model = withOutput(output)
    expect(parseConfig(spec, new Map([['traffic', model]])).actuators[0]?.input).toBeUndefined()
    expect(
      aSensorProfile(spec).spec.actuators?.map((each) => findClassProblem(each, toModelFacts(model))),
    ).toEqual([expect.stringContaining(says)])
  })
})
