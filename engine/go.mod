module gyrum.ai/engine

go 1.27.0

require (
	filippo.io/age v1.4.0
	github.com/coreos/go-systemd/v22 v22.8.0
	github.com/godbus/dbus/v5 v5.2.4
	github.com/klauspost/compress v1.21.1
	github.com/landlock-lsm/go-landlock v0.11.3
	github.com/oklog/ulid/v2 v2.1.2
	github.com/tetratelabs/wazero v1.12.0
	github.com/ulikunitz/xz v0.5.18
	golang.org/x/crypto v0.62.0
	golang.org/x/sys v0.51.0
	gopkg.in/yaml.v3 v3.0.1
	gyrum.ai/internal v0.0.0
	kernel.org/pub/linux/libs/security/libcap/psx v1.2.78
	mvdan.cc/sh/v3 v3.15.0
	pgregory.net/rapid v1.3.0
)

require filippo.io/hpke v0.4.0 // indirect

replace gyrum.ai/internal => ../internal
