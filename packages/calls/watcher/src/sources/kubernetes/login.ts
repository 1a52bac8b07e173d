/** The credentials of a user of a kubeconfig: a token, a certificate, or what a program prints, as on EKS, GKE and AKS. */
import { basename, resolve } from 'node:path'
import { cutText, type JsonObject, parseJsonObject, textsIn } from '@rollcall/protocol'
import { outputOf } from '@rollcall/upstream'
import type { Environment } from '../../input.ts'
import { objectIn, objectsIn } from '../keys.ts'
import { contentOf, type Section } from './kubeconfig.ts'

export interface Credentials {
  readonly token: string | undefined
  readonly cert: Buffer | string | undefined
  readonly key: Buffer | string | undefined
}

/** A person may have to log in with a browser. */
const PROGRAM_MS = 120_000

export class Login {
  readonly #user: Section
  readonly #environment: Environment
  #printed: Promise<JsonObject> | undefined

  constructor(user: Section, environment: Environment) {
    this.#user = user
    this.#environment = environment
  }

  async credentials(signal: AbortSignal): Promise<Credentials> {
    const user = this.#user
    if (!user.members.exec) {
      const token = contentOf(user, 'tokenFile')?.toString().trim() ?? textOf(user.members.token)
      return { token, cert: contentOf(user, 'client-certificate'), key: contentOf(user, 'client-key') }
    }
    if (Date.parse(String((await this.#printed)?.expirationTimestamp)) < Date.now()) this.forget()
    this.#printed ??= this.#run(objectIn(user.members.exec), signal)
    const { token, clientCertificateData: cert, clientKeyData: key } = await this.#printed
    return { token: textOf(token), cert: textOf(cert), key: textOf(key) }
  }

  /** Makes the program run again. */
  forget(): void {
    this.#printed = undefined
  }

  async #run({ command, args, env: variables, apiVersion }: JsonObject, signal: AbortSignal): Promise<JsonObject> {
    const program = basename(String(command)) === command ? command : resolve(this.#user.folder, String(command))
    const env = {
      ...this.#environment,
      ROLLCALL_TOKEN: undefined,
      ...Object.fromEntries(objectsIn(variables).map(({ name, value }) => [name, value])),
      KUBERNETES_EXEC_INFO: JSON.stringify({ apiVersion, kind: 'ExecCredential', spec: { interactive: false } }),
    }
    try {
      const stdout = await outputOf([program, ...textsIn(args)], { env, signal, timeout: PROGRAM_MS })
      return objectIn(parseJsonObject(stdout)?.status)
    } catch (cause) {
      this.forget()
      // Only the messages of Node have a code, and they may repeat an argument.
      const { message, code = message } = cause as NodeJS.ErrnoException
      throw new Error(`the login program ${command} failed: ${cutText(code, 300)}`)
    }
  }
}

const textOf = (value: unknown): string | undefined => (typeof value === 'string' && value !== '' ? value : undefined)
