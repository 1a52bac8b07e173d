// The least that a hop in Node can do for a call: `bare-proxy.mjs PORT TARGET_PORT`. It checks and logs nothing.
import { createServer, request } from 'node:http'

const [own, port] = process.argv.slice(2).map(Number)

const onBody = (message, take) => {
  let text = ''
  message.on('data', (piece) => (text += piece)).on('end', () => take(text))
}

createServer((incoming, outgoing) => {
  const { url: path, method, headers } = incoming
  const onAnswer = (answer) => onBody(answer, (text) => outgoing.writeHead(answer.statusCode, answer.headers).end(text))
  onBody(incoming, (text) =>
    request({ host: '127.0.0.1', port, path, method, headers }, onAnswer)
      .on('error', () => outgoing.destroy())
      .end(text),
  )
}).listen(own, '127.0.0.1')
