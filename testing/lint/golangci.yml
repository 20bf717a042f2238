version: "2"
run:
  allow-parallel-runners: true
linters:
  default: standard # errcheck, govet, ineffassign, staticcheck and unused
  exclusions:
    presets: [std-error-handling]
formatters:
  enable: [gofmt]
# With a limit, the findings in older files could hide those in new ones.
issues:
  max-issues-per-linter: 0
  max-same-issues: 0
output:
  show-stats: false
  formats:
    json:
      path: stdout
