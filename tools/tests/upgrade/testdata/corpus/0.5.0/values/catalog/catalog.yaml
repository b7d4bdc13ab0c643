roles: [site]
groups:
  - where: {site: fra}
    values:
      site:
        sites:
          blog.example: {aliases: [www.example, news.example]}
          test.example: {proxy: "http://127.0.0.1:8000"}
