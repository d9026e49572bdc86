//! crdts 7.3.2.

use std::collections::BTreeSet;

use crdts::{CmRDT, CvRDT, MVReg, Map, Orswot};

type Registers = Map<char, MVReg<u64, u64>, u64>;
type Sets = Map<char, Orswot<u64, u64>, u64>;

#[test]
fn removed_value() {
    let write = |map: &mut Registers, actor: u64, key: char, value: u64| {
        let context = map.read_ctx().derive_add_ctx(actor);
        let op = map.update(key, context, |register, ctx| register.write(value, ctx));
        map.apply(op.clone());
        op
    };
    let mut one = Registers::new();
    let mut two = Registers::new();
    one.apply(write(&mut two, 2, 'y', 0));
    let removed = write(&mut one, 1, 'x', 10);
    let removal = one.rm('x', one.get(&'x').derive_rm_ctx());
    one.apply(removal.clone());
    one.apply(write(&mut two, 2, 'x', 20));
    two.apply(removed);
    two.apply(removal);

    let values = |map: &Registers| BTreeSet::from_iter(map.get(&'x').val.unwrap().read().val);
    assert_eq!(values(&one), [20].into());
    assert_eq!(values(&two), [10, 20].into());
}

#[test]
fn removed_member() {
    let context = |map: &Sets| map.read_ctx().derive_add_ctx(1);
    let mut writer = Sets::new();
    writer.apply(writer.update('x', context(&writer), |set, ctx| set.add(10, ctx)));
    let mut reader = writer.clone();
    writer.apply(writer.rm('x', writer.get(&'x').derive_rm_ctx()));
    writer.apply(writer.update('x', context(&writer), |set, _| {
        set.rm(20, set.contains(&20).derive_rm_ctx())
    }));
    reader.merge(writer.clone());

    let members = |map: &Sets| BTreeSet::from_iter(map.get(&'x').val.unwrap().read().val);
    assert_eq!(members(&writer), [].into());
    assert_eq!(members(&reader), [10].into());
}
