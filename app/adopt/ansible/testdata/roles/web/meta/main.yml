galaxy_info: {description: A web server.}
