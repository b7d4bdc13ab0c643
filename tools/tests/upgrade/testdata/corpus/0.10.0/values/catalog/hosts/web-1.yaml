name: web-1
labels: {env: prod}
roles: [site]
values:
  host: {domain: fra.example.org}
  site: {stage: "${host:labels.env}"}
