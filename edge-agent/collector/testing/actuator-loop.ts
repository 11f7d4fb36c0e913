// An actuator's loop together with a predictor of its own.
import { ActuatorLoop, type LoopOptions } from '../actuators/control-loop.ts'
import { Predictor, type PredictorOptions } from '../predictions/predictor.ts'

export type TestLoopOptions = Omit<LoopOptions, 'predictor'> & Omit<PredictorOptions, 'use'>
export type TestLoop = Pick<ActuatorLoop, 'activeDevices' | 'register' | 'tick' | 'report'> &
  Pick<Predictor, 'restoreRow' | 'take' | 'confirm'>

export function createTestLoop(options: TestLoopOptions): TestLoop {
  const predictor = new Predictor({ ...options, use: options.actuator })
  const loop = new ActuatorLoop({ ...options, predictor })
  return {
    get activeDevices() {
      return loop.activeDevices
    },
    register: loop.register.bind(loop),
    tick: loop.tick.bind(loop),
    report: loop.report.bind(loop),
    restoreRow: predictor.restoreRow.bind(predictor),
    take: predictor.take.bind(predictor),
    confirm: predictor.confirm.bind(predictor),
  }
}
