/**
 * V8's optimizing compiler took a seventh of the CPU time of the tests, mostly for processes that end before it pays off. This
 * makes it wait for code that is much hotter. Later versions of Node lack the flag.
 */
if (process.versions.node.startsWith('20.'))
  process.getBuiltinModule('node:v8').setFlagsFromString('--interrupt-budget=2000000')
