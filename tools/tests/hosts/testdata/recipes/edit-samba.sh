# Samba joins another workgroup. ucf manages that file.
# packages: samba
# set: one edit
setup() {
	apt-get install -y --no-install-recommends samba
	sed -i 's/workgroup = WORKGROUP/workgroup = OFFICE/' /etc/samba/smb.conf
	systemctl restart smbd
}

probe() {
	test "$(testparm -s --parameter-name=workgroup)" = OFFICE
}
