module gyrum.ai/examples/embed

go 1.27.0

require (
	gyrum.ai/engine v0.0.0
	gyrum.ai/plugins v0.0.0
)

require (
	filippo.io/age v1.4.0 // indirect
	filippo.io/hpke v0.4.0 // indirect
	github.com/coreos/go-systemd/v22 v22.8.0 // indirect
	github.com/godbus/dbus/v5 v5.2.4 // indirect
	github.com/klauspost/compress v1.21.1 // indirect
	github.com/landlock-lsm/go-landlock v0.11.3 // indirect
	github.com/oklog/ulid/v2 v2.1.2 // indirect
	github.com/tetratelabs/wazero v1.12.0 // indirect
	github.com/ulikunitz/xz v0.5.18 // indirect
	golang.org/x/crypto v0.62.0 // indirect
	golang.org/x/sys v0.51.0 // indirect
	gopkg.in/yaml.v3 v3.0.1 // indirect
	gyrum.ai/internal v0.0.0 // indirect
	kernel.org/pub/linux/libs/security/libcap/psx v1.2.78 // indirect
	mvdan.cc/sh/v3 v3.15.0 // indirect
)

replace (
	gyrum.ai/engine => ../../engine
	gyrum.ai/internal => ../../internal
	gyrum.ai/plugins => ../../plugins
)
