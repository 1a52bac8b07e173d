/** Version that this client sends to nodes. A test compares it with package.json. */
export const CLIENT_VERSION = '0.6.0'
export const CLIENT_NAME: string = `rollcall-client/${CLIENT_VERSION}`
