roles: [host, site]
undo_on: unhealthy
groups:
  - where: {}
    values:
      site: {contact: "ops@${host:values.domain}", port: "${host:values.port}"}
