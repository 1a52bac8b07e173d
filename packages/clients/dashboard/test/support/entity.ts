import type { Entity } from '../../src/app/api.ts'

/** Returns an agent that has been alive since noon, with some fields changed. */
export const entity = (change: Partial<Entity>): Entity => ({
  entity_id: 'zns:1',
  name: 'a',
  entity_type: 'agent',
  entity_url: 'http://agent:5000',
  category: '',
  tags: [],
  summary: '',
  status: 'active',
  state: 'healthy',
  last_heartbeat: '2026-01-01T12:00:00.000Z',
  registered_at: '2026-01-01T11:00:00.000Z',
  updated_at: '2026-01-01T11:00:00.000Z',
  home_node: 'node-b',
  duplicate_instance: false,
  ...change,
})
