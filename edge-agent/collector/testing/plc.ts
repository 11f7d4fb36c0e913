// A test PLC on 127.0.0.1 with two variables. It can be stopped and restarted on the same port.
import { join } from 'node:path'

import { OPCUACertificateManager } from 'node-opcua-certificate-manager'
import { DataType, MessageSecurityMode, SecurityPolicy, Variant, VariantArrayType } from 'node-opcua-client'
import { OPCUAServer } from 'node-opcua-server'

import { findStablePort } from '#federation/wire/testing/stable-port.ts'

type Space = NonNullable<OPCUAServer['engine']['addressSpace']>
type Variable = ReturnType<ReturnType<Space['getOwnNamespace']>['addVariable']>

export class Plc {
  readonly address: string
  readonly #port: number
  readonly #dir: string
  #server: OPCUAServer | undefined
  #speed: Variable | undefined

  private constructor(port: number, dir: string) {
    this.#port = port
    this.address = `opc.tcp://127.0.0.1:${port}/plc`
    this.#dir = dir
  }

  /** @param dir where the server stores its certificate */
  static async start(dir: string): Promise<Plc> {
    const plc = new Plc(await findStablePort(), dir)
    await plc.listen()
    return plc
  }

  /** The server's certificate. The server trusts every client certificate but requires a password. */
  get certificateFile(): string {
    return join(this.#dir, 'plc', 'certificate.pem')
  }

  async listen(): Promise<void> {
    const certificates = new OPCUACertificateManager({
      rootFolder: join(this.#dir, 'plc'),
      automaticallyAcceptUnknownCertificate: true,
      disableFileWatchers: true,
    })
    await certificates.initialize()
    const server = new OPCUAServer({
      host: '127.0.0.1',
      port: this.#port,
      resourcePath: '/plc',
      serverCertificateManager: certificates,
      // The default manager would write to the user's home directory.
      userCertificateManager: certificates,
      certificateFile: this.certificateFile,
      securityModes: [MessageSecurityMode.SignAndEncrypt],
      securityPolicies: [SecurityPolicy.Basic256Sha256],
      // The limit is below the number of variables, so that a sensor needs several calls.
      serverCapabilities: { operationLimits: { maxMonitoredItemsPerCall: 1 } },
      allowAnonymous: false,
      userManager: {
        isValidUser: (name: string, password: string) => name === 'edge' && password === 'good',
      },
    })
    await server.initialize()
    const { addressSpace } = server.engine
    if (!addressSpace) throw new Error('the server has no address space')
    const organizedBy = addressSpace.rootFolder.objects
    const add = (name: string, dataType: DataType, value: unknown) => {
      const scalar = new Variant({ dataType, arrayType: VariantArrayType.Scalar, value })
      const variable = { browseName: name, nodeId: `s=${name}`, dataType, value: scalar }
      return addressSpace.getOwnNamespace().addVariable({ organizedBy, ...variable })
    }
    this.#speed = add('Line.Speed', DataType.Double, 0)
    add('Line.Valve', DataType.Int64, [0, 0])
    await server.start()
    this.#server = server
  }

  setSpeed(speed: number): void {
    this.#speed?.setValueFromSource({ dataType: DataType.Double, value: speed })
  }

  async stop(): Promise<void> {
    await this.#server?.shutdown(0)
    this.#server = undefined
  }
}
