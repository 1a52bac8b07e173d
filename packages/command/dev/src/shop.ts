/** The services of the demo, a made-up web shop. Tools keep no state, so that all replicas give the same answers. */
import { fromJsonSchema, McpServer } from '@modelcontextprotocol/server'

/** The tool of `inventory` that a rule refuses. */
export const REFUSED_TOOL = 'set_price'

export const PRODUCTS = [
  { sku: 'kettle', title: 'Steel kettle, 1.5 l', price_eur: 39, weight_kg: 1.2, in_stock: 14 },
  { sku: 'mug', title: 'Stoneware mug', price_eur: 12, weight_kg: 0.4, in_stock: 230 },
  { sku: 'teapot', title: 'Glass teapot', price_eur: 24, weight_kg: 0.6, in_stock: 0 },
]
const CARRIERS = [
  { carrier: 'standard', days: 4, base_eur: 4, per_kg_eur: 1 },
  { carrier: 'express', days: 1, base_eur: 9, per_kg_eur: 2 },
]
const ARTICLES = [
  { title: 'Returns', text: 'Return any unused product within 30 days for a full refund.' },
  { title: 'Warranty', text: 'We repair or replace a broken product for two years.' },
  { title: 'Invoices', text: 'The invoice arrives by email when the parcel leaves.' },
]
const VAT = 0.19

const SKU = { type: 'string', description: 'Code of the product.', enum: PRODUCTS.map(({ sku }) => sku) }

/** Returns a function that adds a tool to a server. All of its arguments are required. */
const tool =
  <Input>(
    name: string,
    description: string,
    properties: Record<string, object>,
    answer: (input: Input) => unknown,
    readOnlyHint = true,
  ) =>
  (server: McpServer): void => {
    const inputSchema = fromJsonSchema<Input>({ type: 'object', properties, required: Object.keys(properties) })
    server.registerTool(name, { description, inputSchema, annotations: { readOnlyHint } }, (input: Input) => ({
      content: [{ type: 'text', text: JSON.stringify(answer(input)) }],
    }))
  }

const productOf = (sku: string) => PRODUCTS.find((product) => product.sku === sku)
const inCents = (eur: number): number => Math.round(100 * eur) / 100

export const SHOP = {
  inventory: {
    summary: 'Knows the products of the shop and their stock',
    tools: [
      tool('list_products', 'Lists all products with their price, weight and stock.', {}, () => PRODUCTS),
      tool<{ sku: string }>('check_stock', 'Tells how many of a product are in stock.', { sku: SKU }, ({ sku }) => ({
        sku,
        in_stock: productOf(sku)?.in_stock,
      })),
      tool<{ sku: string; price_eur: number }>(
        REFUSED_TOOL,
        'Changes the price of a product. The demo keeps no changes.',
        { sku: SKU, price_eur: { type: 'number', minimum: 0 } },
        ({ sku, price_eur }) => ({ ...productOf(sku), price_eur }),
        false,
      ),
    ],
  },
  shipping: {
    summary: 'Quotes prices and delivery times for parcels',
    tools: [
      tool('list_carriers', 'Lists the carriers and their rates.', {}, () => CARRIERS),
      tool<{ weight_kg: number }>(
        'quote_parcel',
        'Returns the price and the delivery time of a parcel with each carrier.',
        { weight_kg: { type: 'number', exclusiveMinimum: 0, maximum: 30 } },
        ({ weight_kg: weight }) =>
          CARRIERS.map(({ carrier, days, base_eur: base, per_kg_eur: rate }) => ({
            carrier,
            days,
            price_eur: base + rate * Math.ceil(weight),
          })),
      ),
    ],
  },
  helpdesk: {
    summary: 'Answers questions about returns, warranty and invoices',
    tools: [
      tool('list_articles', 'Lists the titles of all help articles.', {}, () => ARTICLES.map(({ title }) => title)),
      tool<{ word: string }>(
        'search_articles',
        'Finds the help articles that contain a word.',
        { word: { type: 'string' } },
        ({ word }) =>
          ARTICLES.filter(({ title, text }) => `${title} ${text}`.toLowerCase().includes(word.toLowerCase())),
      ),
    ],
  },
  checkout: {
    summary: 'Prices orders and lists the ways to pay',
    tools: [
      tool('list_payment_methods', 'Lists the ways to pay for an order.', {}, () => ['card', 'invoice', 'transfer']),
      tool<{ sku: string; quantity: number }>(
        'price_order',
        'Returns the total of an order, with tax.',
        { sku: SKU, quantity: { type: 'integer', minimum: 1, maximum: 1_000 } },
        ({ sku, quantity }) => {
          const net = quantity * (productOf(sku)?.price_eur ?? 0)
          return { net_eur: net, tax_eur: inCents(net * VAT), total_eur: inCents(net * (1 + VAT)) }
        },
      ),
    ],
  },
}

export type ShopName = keyof typeof SHOP

export const serverOf = (name: ShopName): McpServer => {
  const server = new McpServer({ name, version: '1.0.0', description: SHOP[name].summary })
  for (const addTo of SHOP[name].tools) addTo(server)
  return server
}
