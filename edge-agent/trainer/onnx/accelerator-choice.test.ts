import { describe, expect, it } from 'vitest'

import { LACKS_GPU_PROVIDER } from '#training/testing/gpu.ts'

import { chooseDevice, probeDevices, type Trial } from './accelerator-choice.ts'

const cpu: Trial = { losses: [2, 1.9, 1.8], evaluated: 2, stepMs: 10, operatorsOnCpu: [] }
const request = (device: 'GPU' | 'Auto') => ({ gpu: { device }, shards: 1, uniforms: [] })

describe('choice between CPU and GPU', () => {
  it.each<['GPU' | 'Auto', Partial<Trial>, string]>([
    ['Auto', { stepMs: 2 }, 'GPU Faster'],
    ['Auto', { stepMs: 20 }, 'CPU Faster'],
    ['GPU', { stepMs: 20 }, 'GPU Requested'],
    ['Auto', { stepMs: 2, losses: [2, 1.9001, 1.8002] }, 'GPU Faster'],
    ['Auto', { stepMs: 2, losses: [2, 2, 2] }, 'CPU GpuFailed'],
    ['Auto', { stepMs: 2, evaluated: NaN }, 'CPU GpuFailed'],
  ])('chooses a device (configured: %s, GPU trial: %j, expected: %s)', (wanted, gpu, expected) => {
    const { device, reason } = chooseDevice(request(wanted), { cpu, gpu: { ...cpu, ...gpu } })
    expect(`${device} ${reason}`).toBe(expected)
  })

  it('reports both step times and the operators that the GPU lacks', () => {
    const gpu = { ...cpu, stepMs: 2, operatorsOnCpu: ['LRN', 'OneHot'] }
    expect(chooseDevice(request('Auto'), { cpu, gpu }).message).toBe(
      'a step takes 2.0 ms on the GPU and 10.0 ms on the CPU; operators that fall back to the CPU: LRN, OneHot',
    )
  })

  it('fails if the GPU is required and computes wrong losses', () => {
    expect(() => chooseDevice(request('GPU'), { cpu, gpu: { ...cpu, losses: [3, 3, 3] } })).toThrow(
      expect.objectContaining({ reason: 'GpuUnusable' }),
    )
  })

  it.skipIf(LACKS_GPU_PROVIDER)(
    'redacts numbers in a GPU error, because they may be sample values',
    async () => {
      const use = await probeDevices(request('Auto'), undefined, async (device) =>
        device === 'CPU' ? cpu : Promise.reject(new Error('index 4711 is out of range')),
      )
      expect(use).toEqual({
        device: 'CPU',
        reason: 'GpuFailed',
        message: 'the GPU fails with this model: index … is out of range',
      })
    },
  )
})
