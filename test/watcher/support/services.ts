/** Writes Services and their slices, as users and controllers do. */
export const servicesOf = ({ send }, namespace = 'default') => {
  const services = `/api/v1/namespaces/${namespace}/services`
  const slices = `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`
  const endpointsOf = (all) => all.map((conditions, at) => ({ addresses: [`192.0.2.${at + 1}`], conditions }))
  const addSlice = (service, name, conditions, ports) =>
    send('POST', slices, {
      metadata: { name, labels: { 'kubernetes.io/service-name': service } },
      addressType: 'IPv4',
      endpoints: endpointsOf(conditions),
      ports,
    })
  return {
    addSlice,
    /** The Service gets one slice of its name, with one ready endpoint. */
    add: async (name, annotations, spec = { ports: [{ port: 80 }] }, slicePorts = undefined) => {
      await send('POST', services, { metadata: { name, annotations }, spec })
      await addSlice(name, name, [{}], slicePorts)
    },
    annotate: (name, annotations) => send('PATCH', `${services}/${name}`, { metadata: { annotations } }),
    setEndpoints: (name, conditions) => send('PATCH', `${slices}/${name}`, { endpoints: endpointsOf(conditions) }),
    remove: (name) => send('DELETE', `${services}/${name}`),
  }
}
