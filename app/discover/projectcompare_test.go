package discover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"gyrum.ai/internal/system/docker/dockertest"
)

func TestContainersAreComparedWithWhatComposeResolves(t *testing.T) {
	const file = webOnly + "    environment:\n      FIRST_PASSWORD: ${ADMIN_KEY:-admin}\n      TZ: ${ZONE:-UTC}\n"
	const resolved = "name: shop\n" + webOnly + "    environment: {FIRST_PASSWORD: admin, COST: 5$$, UNSET: null}\n"
	const same, declared = `"Env": ["FIRST_PASSWORD=admin", "COST=5$", "OF_IMAGE=1", "HTTP_PROXY=x"]`, "{type: compose, path: /opt/shop}"
	for name, c := range map[string]struct {
		// more is added to the resolved service, and config and ports describe the container.
		more, config, ports string
		want                []string
	}{
		"the same": {"", same, "", []string{declared}},
		"a default": {"", `"Env": ["FIRST_PASSWORD=` + shopPassword + `", "COST=5$"]`, "",
			[]string{"web was created with other values of FIRST_PASSWORD than its files give it; no file sets ADMIN_KEY;"}},
		"passed through, and missing": {"", `"Env": ["FIRST_PASSWORD=admin", "UNSET=1"]`, "", []string{"other values of COST, UNSET than"}},
		"a command of Compose 1":      {"    command: sh -c 'echo $$A'\n", same + `, "Cmd": ["sh", "-c", "echo $A"]`, "", []string{declared}},
		"another command":             {"    command: [run, '']\n", same + `, "Cmd": ["run", "x"]`, "", []string{"other settings for command than", "ADMIN_KEY, ZONE"}},
		"the same ports": {"    ports: ['127.0.0.1:81:80/tcp', {published: 82, target: 80}, {target: 83}]\n", same,
			`"80/tcp": [{"HostIp": "127.0.0.1", "HostPort": "81"}, {"HostIp": "0.0.0.0", "HostPort": "82"}], "83/tcp": [{}]`, []string{declared}},
		"another address":        {"    ports: [{host_ip: 0.0.0.0, published: '81'}]\n", same, `"80/tcp": [{"HostIp": "127.0.0.1", "HostPort": "81"}]`, []string{"settings for ports"}},
		"more privileges":        {"    privileged: true\n    network_mode: host\n", same, "", []string{"settings for network_mode, privileged"}},
		"another port and label": {"    ports: [{published: '81'}]\n    labels: {a: b}\n", same, `"80/tcp": [{"HostPort": "82"}]`, []string{"settings for labels, ports"}},
		"another image":          {"", same, "", []string{"other settings for image than"}},
		"rejected files":         {"rejected", same, "", []string{"its containers cannot be compared with its files: [secret] is no port"}},
	} {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{"/opt/shop/compose.yaml": file, "/opt/shop/.env": "DB_PASSWORD=" + shopPassword + "\n", "/usr/bin/docker": "", "/usr/bin/docker-compose": ""}
			web := dockertest.Service("shop", "web")
			if name == "another image" {
				web.Image += "0"
			}
			h := dockerHost(t, files, web)
			h.runDocker = func(_ context.Context, argv []string) (string, error) {
				switch {
				case c.more == "rejected":
					return "", errors.New(shopPassword + " is no port")
				case slices.Contains(argv, "config"):
					return resolved + c.more, nil
				}
				return fmt.Sprintf(`[{"Config": {%s}, "HostConfig": {"PortBindings": {%s}}}, {"Config": {"Env": ["OF_IMAGE=1"]}}]`, c.config, c.ports), nil
			}
			m := must(Read(t.Context(), h))
			expectParts(t, described(adoptAll(t, m, Declared{})), append(c.want, "source: compose.yaml", "!"+shopPassword)...)
			if c.want[0] == declared {
				return
			}
			expectParts(t, described(adoptAll(t, m, Declared{})), "!type: compose")
			_, err := adoptSome(t, m, []string{"compose:/opt/shop"}, "", Declared{})
			expectParts(t, fmt.Sprint(err), c.want...)
		})
	}
}

func TestWhatBecomesOfMountedDirectoriesAndData(t *testing.T) {
	h := dockerHost(t, map[string]string{"/opt/shop/compose.yaml": webOnly, "/opt/shop/conf/a.yml": "a: 1\n", "/opt/shop/site/index.html": "<p>\n",
		"/opt/shop/init/users.sh": "true\n", "/opt/shop/acme.json": "certificates\n"},
		withMounts(dockertest.Service("shop", "web"), "/opt/shop/conf:/conf:ro", "/opt/shop/site:/site:ro", "/opt/shop/init:/docker-entrypoint-initdb.d",
			"/opt/shop/acme.json:/acme.json"))
	expectParts(t, described(adoptAll(t, must(Read(t.Context(), h)), Declared{})), "{type: compose, path: /opt/shop, config_dirs: [conf]}",
		"path: /opt/shop/site/index.html", "path: /opt/shop/init/users.sh", `path: /opt/shop/acme.json, content: "", once: true`, "!certificates",
		"data: /opt/shop/acme.json: mounted")
}
